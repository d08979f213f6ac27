package engine

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// The region staleness does not grow while a node is down, although the resolved timestamps stand
// still until that node is removed. That holds even if another node of its region restarts
// meanwhile, and closes no timestamps because its clone check cannot finish.
func TestCrashedNodeKeepsOthersFresh(t *testing.T) {
	const crashed, restarted = 4, 1 // two machines of one region
	const gone = 6 * time.Second    // by then each region of two has a tiebreaker
	for _, nodes := range []int{6, 9} {
		w := newWorld(sim.Config{
			Seed: 1, Nodes: nodes, Regions: 3, For: 20 * time.Second,
			Faults: []sim.Fault{
				{ID: 1, Spec: fault.ProcCrash{}, At: gone, For: 20*time.Second - gone, On: []int{crashed}},
				{ID: 2, Spec: fault.ProcCrash{}, At: 11 * time.Second, For: 2 * time.Second, On: []int{restarted}},
			},
		})
		checkAt := func(end time.Duration) {
			advance(w, end)
			for _, m := range w.fleet.machines {
				if m.index == crashed {
					continue
				}
				if stale, known := m.readView.RegionStaleness(m.Clock()); !known {
					t.Errorf("%d nodes, at %v: %s does not know its staleness", nodes, end, m.peer.ID)
				} else if stale > 2500*time.Millisecond {
					t.Errorf("%d nodes, at %v: %s has a staleness of %v, want at most 2.5s", nodes, end, m.peer.ID, stale)
				}
				behind := sim.TimeAt(w.now).Sub(m.readView.Resolved.Wall)
				if least := end - gone - time.Second; behind < least {
					t.Errorf("%d nodes, at %v: the resolved timestamp of %s is %v behind, want at least %v",
						nodes, end, m.peer.ID, behind, least)
				}
			}
		}
		checkAt(10 * time.Second) // before the restart
		checkAt(19 * time.Second) // after it
		if v := w.Run().Violation; v != nil {
			t.Error(v)
		}
	}
}

// A member has missed the epoch that admitted a third node, and writes at level `all`. The
// confirmation of the only other member that it knows must not complete the write, because the new
// member lacks it.
func TestAllWaitsForMembersOfLaterEpoch(t *testing.T) {
	const joinAt, learnAt = 6 * time.Second, 14 * time.Second
	r := run(sim.Config{
		Seed: 1, Nodes: 3, Regions: 1, For: 16 * time.Second, Pace: 20 * time.Millisecond,
		Faults: []sim.Fault{
			{ID: 1, Spec: fault.MemberJoin{}, For: joinAt, On: []int{2}},
			{ID: 2, Spec: fault.NetEpochLoss{Probability: 1}, At: joinAt, For: learnAt - joinAt, From: []int{0, 2}, To: []int{1}},
			{ID: 3, Spec: fault.NetCut{}, At: joinAt, For: learnAt - joinAt, From: []int{1}, To: []int{2}},
		},
	})
	if r.Violation != nil {
		t.Error(r.Violation)
	}
}
