package textbook

import (
	"slices"
	"testing"
)

// none stands for the strongest model of a history that no model allows.
const none = FIFO + 1

func TestStrongestModel(t *testing.T) {
	for _, c := range []struct {
		name string
		want Model
		text string
	}{
		{name: "a read that overlaps a write may return either value", want: Linearizable, text: `
A: W(x)1 W(x)2---------------
B:       R(x)2--------
C:         R(x)1`},
		{name: "concurrent writes may take effect in either order", want: Linearizable, text: `
A: W(x)1-----------------
B:   W(x)2--------
C:     R(x)2 R(x)1`},
		{name: "a stale read", want: Sequential, text: `
A: W(x)1
B:       R(x)0 R(x)1`},
		{name: "the old value after the new one, while the write is under way", want: Sequential, text: `
A: W(x)1--------------------
B:    R(x)1
C:           R(x)0`},
		{name: "two readers see concurrent writes in opposite orders", want: Causal, text: `
A: W(x)1
B: W(x)2
C:       R(x)1 R(x)2
D:       R(x)2 R(x)1`},
		{name: "two writers each miss the other's key", want: Causal, text: `
A: W(x)1 R(y)0
B: W(y)1 R(x)0`},
		{name: "an answer without its question", want: FIFO, text: `
A: W(x)1
B:       R(x)1 W(y)1
C:                   R(y)1 R(x)0`},
		{name: "one client's writes in reverse", want: none, text: `
A: W(x)1 W(x)2
B:             R(x)2 R(x)1`},
		{name: "each read returns a write that the other read caused", want: FIFO, text: `
A: R(x)1 W(y)1
B: R(y)1 W(x)1`},
		{name: "a read begins in the last column of a write", want: Linearizable, text: `
A: W(x)1
B:     R(x)0`},
		{name: "a read begins in the column after a write", want: Sequential, text: `
A: W(x)1
B:      R(x)0`},
	} {
		if got := checkProofs(t, c.text); got != c.want {
			t.Errorf("%s: got model %d, want %d", c.name, got, c.want)
		}
	}
}

// ring has the most operations and clients, and needs all of them to violate sequential
// consistency, so every part is searched.
const ring = `
A: W(a)1 R(b)0
B: W(b)1 R(c)0
C: W(c)1 R(d)0
D: W(d)1 R(e)0
E: W(e)1 R(f)0
F: W(f)1 R(a)0`

func TestCounterexampleMayBeTheWholeHistory(t *testing.T) {
	h := mustParse(t, ring)
	if got := h.Check()[Sequential].Counterexample; !slices.Equal(got, h.all().members()) {
		t.Errorf("got %v, want all operations", got)
	}
}

func BenchmarkCheck(b *testing.B) {
	h := mustParse(b, ring)
	for b.Loop() {
		h.Check()
	}
}
