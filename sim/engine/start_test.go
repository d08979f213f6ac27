package engine

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// Initial members are one cluster from their first step on, and a later machine joins it.
func TestStartAsMembers(t *testing.T) {
	const late = 11
	w := newWorld(sim.Config{
		Seed: 1, Nodes: late + 1, Regions: 3, For: 3 * time.Second, Start: sim.StartAsMembers,
		Faults: []sim.Fault{{ID: 1, Spec: fault.MemberJoin{}, For: time.Second, On: []int{late}}},
	})
	for w.Now() < 500*time.Millisecond && w.Step() {
	}
	for _, m := range w.fleet.machines[:late] {
		if e := m.node.Epoch(); e.Number != 1 || len(e.Members) != late {
			t.Errorf("after %v %s has epoch %d with %d members, want the first with %d", w.Now(), m.peer.ID, e.Number, len(e.Members), late)
		}
		if err := m.node.Ready(m.clocks.read(w.now)); err != nil {
			t.Errorf("after %v %s accepts no writes: %v", w.Now(), m.peer.ID, err)
		}
	}
	if r := w.Run(); r.Violation != nil {
		t.Fatal(r.Violation)
	}
	if got := len(w.fleet.machines[0].node.Epoch().Members); got != late+1 {
		t.Errorf("%d members in the end, want %d", got, late+1)
	}
}
