package textbook

import (
	"slices"
	"strings"
	"testing"
)

func mustParse(t testing.TB, text string) *History {
	t.Helper()
	h, err := Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return h
}

func TestPastedText(t *testing.T) {
	h := mustParse(t, "\r\n Zoë:\u00a0w(seat_1)mine-—\r\nP2:r(seat_1)NIL R(seat_1)mine \rराम:\n")
	want := []Operation{
		{Client: 0, Write: true, Key: "seat_1", Value: "mine", Label: "w(seat_1)mine", Source: 0, From: 6, To: 21, line: 1},
		{Client: 1, Key: "seat_1", Value: "NIL", Label: "r(seat_1)NIL", Source: Initial, From: 3, To: 15, line: 2},
		{Client: 1, Key: "seat_1", Value: "mine", Label: "R(seat_1)mine", Source: 0, From: 16, To: 29, line: 2},
	}
	if !slices.Equal(h.Operations, want) || !slices.Equal(h.Clients, []string{"Zoë", "P2", "राम"}) {
		t.Errorf("got %+v, want three clients and %+v", h, want)
	}
}

func TestNotations(t *testing.T) {
	for _, spelling := range []string{
		"W(k)17", "W(k)=17", "W(k,17)", "W(k, 17)--", "Wk17", "|--Wk17--|", "|W(k)17|",
		"W1(k)17", "W₁(k)17", "w_12(k,17)", "W(k)->17--", "W(k) → 17", "W(k) = 17", "W(k):17", "W(k)←17",
	} {
		h := mustParse(t, "A: "+spelling+", R(k)17")
		want := Operation{Write: true, Key: "k", Value: "17", Label: strings.Trim(spelling, "|-"), From: 3, To: 3 + len([]rune(spelling))}
		if len(h.Operations) != 2 || h.Operations[0] != want {
			t.Errorf("%s: got %+v, want %+v and a read", spelling, h.Operations, want)
		}
	}
}

func TestSpellingsOfTheInitialValue(t *testing.T) {
	for _, op := range mustParse(t, "A: R(x)0; R(x)NIL R(x)⊥ R2(x)->⊥ R(x,⊥) Rx⊥").Operations {
		if op.Source != Initial {
			t.Errorf("%s has the source %d, want the initial value", op.Label, op.Source)
		}
	}
}

func TestMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"":                     "line 1, column 1: write a client",
		"  W(x)1":              "line 1, column 3: begin the line",
		"A: W(x)1\n\nA: R(x)1": "line 3, column 1: A already has a line",
		"A:\tW(x)1":            "line 1, column 3: use spaces",
		"Zoë: X(x)1":           "line 1, column 6: expected a write",
		"A: Write1":            "line 1, column 5: expected an opening",
		"A: Wx":                "line 1, column 5: expected an opening",
		"A: |--Wx1--":          "line 1, column 12: expected a closing bar",
		"A: W(x)1. R(x)1":      "line 1, column 9: expected a write",
		"A: |-Wx0-|":           "line 1, column 4: every key starts at 0",
		"A: W(x 1)":            "line 1, column 7: expected a closing",
		"A: W()1":              "line 1, column 6: expected a key",
		"A: W(x,1":             "line 1, column 9: expected a closing",
		"A: W(x)":              "line 1, column 8: expected a value",
		"A: W(x)1R(x)1":        "line 1, column 9: put a space",
		"A: W(x)⊥":             "line 1, column 4: every key starts at ⊥",
		"A: R(x)->":            "line 1, column 10: expected a value",
		"A: W(x)0":             "line 1, column 4: every key starts at 0",
		"A: W(x)1\nB: W(x)1":   "line 2, column 4: 1 is written to x twice",
		"A: W(x)1\nB: R(y)1":   "line 2, column 4: nobody writes 1 to y",
	} {
		if _, err := Parse(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestLimits(t *testing.T) {
	for _, c := range []struct{ largest, excess, want string }{
		{largest: "A:" + strings.Repeat(" R(x)0", 12), excess: " R(x)0", want: "at most 12 operations"},
		{largest: "A:\nB:\nC:\nD:\nE:\nF: R(x)0", excess: "\nG:", want: "at most 6 clients"},
		{largest: "A: R(x)0" + strings.Repeat("\n", 19), excess: "\n", want: "at most 20 lines"},
		{largest: "A: R(x)0" + strings.Repeat("-", 92), excess: "-", want: "at most 100 characters"},
	} {
		checkProofs(t, c.largest)
		if _, err := Parse(c.largest + c.excess); err == nil || !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("A: W(x)1---- R(y)0\nB:  W(y)1 R(x)NIL R(x)1")
	f.Fuzz(func(_ *testing.T, text string) {
		if h, err := Parse(text); err == nil {
			h.Check()
		}
	})
}
