package consistency_test

import (
	"math/rand/v2"
	"testing"

	"hearsay/sim/consistency"
)

func TestCountAgreesWithCheck(t *testing.T) {
	violated := map[consistency.Property]bool{}
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 6))
		r := randomOf(rng, 40)
		if seed%4 == 0 {
			r = randomLists(seed)
		}
		index := r.history.Index(r.options)
		from := int64(r.history.Op(uint32(rng.IntN(r.history.Len()))).Invoked)
		to := from + 1 + rng.Int64N(40)
		for _, scope := range []consistency.Scope{
			{From: from, To: to},
			{Nodes: []uint32{0}},
			{Sessions: []uint32{0, 2}, From: from},
			{Except: []consistency.Window{{From: from, To: to}}},
			{},
		} {
			part := index.Within(scope)
			checked := part.Check()
			for _, want := range checked.Findings {
				p := want.Property
				counted := part.Count(p)
				got := counted.Finding(p)
				if got.Checked != want.Checked || got.Violations != want.Violations || got.Undecided != want.Undecided ||
					counted.Tested(p) != checked.Tested(p) {
					t.Fatalf("seed %d, scope %+v: Count has %+v, want the numbers of %+v", seed, scope, got, want)
				}
				if !want.Holds() {
					violated[p] = true
				}
			}
		}
	}
	if len(violated) < 12 {
		t.Errorf("the histories violate only %v, want at least 12 properties", violated)
	}
}
