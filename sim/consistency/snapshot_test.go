package consistency_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
)

// randomLists returns a history in which reads return any earlier write, and lists have three keys.
func randomLists(seed uint64) *record {
	rng := rand.New(rand.NewPCG(seed, 5))
	r := &record{}
	keys := []string{"x", "y", "z"}
	r.history.Node("a", "a")
	read := func(op consistency.Op) {
		for _, w := range r.ops {
			if w.Kind.IsWrite() && w.Key == op.Key && rng.IntN(3) > 0 {
				op.Version = w.Version
				op.Tombstone = w.Tombstone
			}
		}
		r.add(op)
	}
	for at := range time.Duration(12) {
		op := consistency.Op{Session: rng.IntN(4), Key: keys[rng.IntN(3)], Kind: consistency.Kind(rng.IntN(4)), Invoked: at, Returned: at}
		switch op.Kind {
		case consistency.Get:
			read(op)
		case consistency.List:
			for i, key := range keys {
				op.Key = key
				op.Continues = i > 0
				read(op)
			}
		default:
			op.Version.Timestamp.Wall = clock.Time(1 + int64(at) + rng.Int64N(4))
			op.Version.Timestamp.Logical = uint32(at)
			op.Tombstone = op.Kind == consistency.Delete
			if rng.IntN(6) == 0 {
				op.Outcome = consistency.Info
			}
			r.add(op)
		}
	}
	return r
}

// brokenSnapshots returns the first operation of each list that shows an effect without its cause.
func (b *brute) brokenSnapshots() []int {
	past := b.past()
	sameList := func(x, y bruteOp) bool { return x.Session == y.Session && x.Invoked == y.Invoked }
	missesCause := func(r, effect bruteOp) bool {
		return r.Key != effect.Key && b.any(func(cause bruteOp) bool {
			return older(r, cause) && (acked(cause) || !cause.write) && past[edge{cause.id, effect.id}]
		})
	}
	return b.which(func(list bruteOp) bool {
		return list.Kind == consistency.List && !list.Continues && b.any(func(effect bruteOp) bool {
			return b.any(func(r bruteOp) bool { return sameList(list, r) && readsFrom(r, effect) }) &&
				b.any(func(r bruteOp) bool { return sameList(list, r) && missesCause(r, effect) })
		})
	})
}

func TestListsAgainstDefinitions(t *testing.T) {
	const seeds = 400
	violated := 0
	for seed := range uint64(seeds) {
		r := randomLists(seed)
		report := consistency.Check(&r.history, r.options)
		b := newBrute(r)
		if got, want := report.Finding(consistency.Causal).Violations, b.violations()[consistency.Causal]; int(got) != len(want) {
			t.Fatalf("seed %d: causal has %d violations, want operations %v\n%s", seed, got, want, r.text())
		}
		f := report.Finding(consistency.CausalSnapshot)
		want := b.brokenSnapshots()
		if int(f.Violations) != len(want) {
			t.Fatalf("seed %d: causal_snapshot has %d violations, want the lists %v\n%s", seed, f.Violations, want, r.text())
		}
		if f.Holds() {
			continue
		}
		violated++
		b.ops = slices.DeleteFunc(b.ops, func(op bruteOp) bool { return op.id != want[0] && !slices.Contains(f.Witness, uint32(op.id)) })
		if !slices.Contains(b.brokenSnapshots(), want[0]) {
			t.Fatalf("seed %d: the witness %v proves nothing about list %d\n%s", seed, f.Witness, want[0], r.text())
		}
	}
	if violated < seeds/10 || violated > seeds*9/10 {
		t.Errorf("%d of %d histories have a violation: too one-sided for this test", violated, seeds)
	}
}
