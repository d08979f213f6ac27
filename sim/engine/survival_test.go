package engine

import (
	"math"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node/fault"
	"hearsay/sim"
)

// No fault destroys a disk whose loss the cluster would not survive.
func TestSurvivesLossOf(t *testing.T) {
	drain := func(w *World) { w.fleet.machines[1].departure.drainBegan(&sim.Fault{}) }
	interruptDrain := func(w *World) { w.fleet.machines[1].departure.drainInterrupted(w.fleet.latest.epoch.Number) }
	raiseStable := func(w *World) { w.fleet.latest.stable = clock.Timestamp{Wall: math.MaxInt64} }
	for _, tt := range []struct {
		name string
		harm func(w *World)
		lost []int
		want bool
	}{
		{"all nodes are healthy", func(*World) {}, []int{0}, true},
		{"another node is draining", drain, []int{0}, false},
		{"the draining node loses its own disk", drain, []int{1}, true},
		{"no majority remains", func(*World) {}, []int{0, 1}, false},
		{"another node crashed while it was draining", interruptDrain, []int{0}, false},
		{"no other node holds the stable writes", raiseStable, []int{0}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := healthyWorld(1)
			advance(w, 3*time.Second)
			tt.harm(w)
			if got := w.injector.survival.survivesLossOf(tt.lost...); got != tt.want {
				t.Errorf("survivesLossOf(%v) = %v, want %v", tt.lost, got, tt.want)
			}
		})
	}
}

// An accepted epoch may be decided, though no node knows that yet. So it must keep its majority.
func TestAcceptedEpochKeepsItsMajority(t *testing.T) {
	w := healthyWorld(1)
	accepted := membership.Epoch{Number: 3}
	for i, want := range []bool{true, true, false} {
		accepted.Members = append(accepted.Members, membership.Member{Node: w.fleet.machines[i].peer.ID})
		if got := w.injector.survival.losesMajority(&accepted, []int{0}); got != want {
			t.Errorf("%d members lose their majority with one disk: %v, want %v", i+1, got, want)
		}
	}
}

// A recovery starts from a member that has kept its disk.
func TestMajorityIsLostOnlyIfAMemberRemains(t *testing.T) {
	w := healthyWorld(1)
	advance(w, 3*time.Second)
	f := &sim.Fault{Spec: fault.ClusterLoseMajority{}}
	for i := range len(w.fleet.machines) - 1 {
		f.On = append(f.On, i)
	}
	if !w.injector.survival.survives(f) {
		t.Error("the fault is skipped although a member remains")
	}
	last := w.fleet.machines[len(f.On)]
	w.injector.processes.wipe(last, f)
	if w.injector.survival.survives(f) {
		t.Error("the fault begins although the only other machine is not a member")
	}
}
