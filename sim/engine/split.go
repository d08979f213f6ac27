package engine

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
)

// A split is the course of a cluster.mistaken_recovery fault, which leaves two live clusters:
//
//  1. The machines of the fault are partitioned from the others.
//  2. The operator takes the others for lost, and recovers the cluster without them. If the side that
//     will be kept has no majority either, a second operator does the same there.
//  3. The partition heals, and the two clusters meet.
//  4. When the fault ends, the operator wipes one side, which then joins the other.
//
// The side that will be wiped is hidden from the observer; see hidden.go. The split itself checks
// SafeRecovery, on both sides.
type split struct {
	observer  sim.Observer // the run's observer, which sees only one side until the split ends
	world     *World
	fault     *sim.Fault
	partition *sim.Fault
	cluster   uint64 // the identity before the split

	recovering [][]int // the sides on which an operator runs `cluster recover`
	// All recoveries are made between these two true times. decidedAt is 0 until then.
	askedAt, decidedAt time.Duration
	machines           []splitMachine // by index
}

// A splitMachine is what a split knows about one machine.
type splitMachine struct {
	ranAt     time.Duration // when it last committed a step
	downtimes []downtime
	informed  bool // its node has received the epoch of a recovered cluster since it started
}

// A downtime lasts from the last step before a crash until the restart, in true time.
type downtime struct{ from, until time.Duration }

// beginSplit begins the fault f, unless the side that is kept could not survive the loss of the other.
func (w *World) beginSplit(m *machine, f *sim.Fault) {
	if m.index != f.On[0] {
		return
	}
	others := w.presentExcept(f.On)
	kept, hidden := others, f.On
	if f.Spec.(fault.ClusterMistakenRecovery).Keep {
		kept, hidden = hidden, kept
	}
	knowsEpoch := func(i int) bool {
		return w.machines[i].node != nil && w.machines[i].node.Epoch().Number == w.latest.epoch.Number
	}
	allMembers := !slices.ContainsFunc(w.present, func(m *machine) bool { return !w.latest.isMember(m.peer.ID) })
	if len(f.On) > len(others) || !allMembers || !slices.ContainsFunc(kept, knowsEpoch) || !w.survivesLossOf(hidden...) {
		w.deny(m, f.On, sim.ErrFaultSkipped)
		return
	}

	s := &split{
		observer:   w.observer,
		world:      w,
		fault:      f,
		partition:  &sim.Fault{ID: sim.Mix(f.ID), Spec: fault.NetIsolate{}, At: f.At, For: f.For, On: f.On},
		cluster:    w.latest.epoch.Cluster,
		recovering: [][]int{f.On},
		askedAt:    w.now + f.For/4,
		machines:   make([]splitMachine, len(w.machines)),
	}
	if len(others) == len(f.On) && slices.Equal(kept, others) {
		s.recovering = append(s.recovering, others)
	}
	for i := range s.machines {
		s.machines[i].ranAt = w.now
	}
	w.beginNetworkFault(s.partition)
	for _, i := range hidden {
		w.hide(w.machines[i])
	}
	w.split = s
	w.observer = visibleOnly{w.observer}
	w.schedule(event{at: s.askedAt, kind: sim.SplitCheck})
}

// continueSplit repeats `cluster recover` on each side until all of its machines are in a new cluster,
// and then heals the partition. round counts the attempts, each of which goes to another machine.
func (w *World) continueSplit(round uint64) {
	s := w.split
	if s == nil {
		return
	}
	undecided := func(i int) bool {
		return w.machines[i].readView == nil || w.machines[i].readView.Epoch.Cluster == s.cluster
	}
	done := true
	for _, side := range s.recovering {
		if !slices.ContainsFunc(side, undecided) {
			continue
		}
		done = false
		if i := side[round%uint64(len(side))]; undecided(i) {
			w.deliver(w.machines[i], input{kind: sim.RecoverRequest})
		}
	}
	if !done {
		w.schedule(event{at: w.now + initInterval/4, kind: sim.SplitCheck, id: round + 1})
		return
	}
	s.decidedAt = w.now
	w.revert(s.partition, nil)
}

// endSplit gives up the hidden side, together with any node that a recovery may have stopped. If that
// leaves no majority, the operator recovers the cluster, this time rightly.
func (w *World) endSplit(f *sim.Fault) {
	s := w.split
	if s == nil || s.fault != f {
		return
	}
	var wiped, left []*machine
	for _, m := range w.present {
		if m.hidden != nil || s.decidedAt > 0 && s.mayStop(m) {
			wiped = append(wiped, m)
		} else {
			left = append(left, m)
		}
	}
	for _, m := range wiped {
		w.wipe(m, s.fault)
	}
	w.split = nil
	w.observer = s.observer
	for _, m := range wiped {
		w.reveal(m)
	}
	if s.decidedAt == 0 {
		w.revert(s.partition, nil)
	}
	for _, m := range wiped {
		w.endCrash(m, s.fault)
	}
	if len(left) > 0 && 2*len(left) <= len(w.latest.epoch.Members) {
		w.schedule(event{at: w.now, kind: sim.RecoverRequest, machine: left[0].index, id: w.latest.epoch.Cluster})
	}
}

// separates reports whether a and b are on different sides. s may be nil.
func (s *split) separates(a, b int) bool { return s != nil && s.partition.AffectsLink(a, b) }

// presentExcept returns the indexes of the present machines that are not in some.
func (w *World) presentExcept(some []int) (rest []int) {
	for _, m := range w.present {
		if !slices.Contains(some, m.index) {
			rest = append(rest, m.index)
		}
	}
	return rest
}

// clockTolerance is how far a node's idea of when it was off may be from the truth. It allows for the
// skew of two clocks, and for the second by which the time on the node's disk is ahead.
func (s *split) clockTolerance() time.Duration { return 2*s.world.cfg.MaxSkew + time.Second }

// recovers reports whether m is a survivor of one of the recoveries.
func (s *split) recovers(m *machine) bool {
	return slices.ContainsFunc(s.recovering, func(side []int) bool { return slices.Contains(side, m.index) })
}

// mayStop reports whether m was off at any time at which a recovery that declared it lost may have been
// made.
func (s *split) mayStop(m *machine) bool {
	state := &s.machines[m.index]
	overlaps := func(d downtime) bool { return d.from <= s.decidedAt && d.until+s.world.cfg.MaxSkew >= s.askedAt }
	return !s.recovers(m) && (slices.ContainsFunc(state.downtimes, overlaps) || m.node == nil && state.ranAt <= s.decidedAt)
}

// mustStop reports whether m was certainly off during the recovery. A node is excused if its side may
// have removed a survivor, if a fault has set a clock, or if a survivor has been off since, because nothing
// but wall clocks then tells how long ago the recovery was.
func (s *split) mustStop(m *machine) bool {
	w := s.world
	forgotten := func(i int) bool { return w.machines[i].faults.forgetID == w.machines[i].peer.ID }
	setsClock := func(f sim.Fault) bool { return fault.Is[fault.ClockStep](f.Spec) }
	mayRemove := w.cfg.RemovesSilentMembers() || slices.ContainsFunc(s.fault.On, forgotten)
	restarted := func(i int) bool {
		return slices.ContainsFunc(s.machines[i].downtimes, func(d downtime) bool { return d.until > s.decidedAt })
	}
	if s.recovers(m) || mayRemove || slices.ContainsFunc(w.faults.all, setsClock) || slices.ContainsFunc(s.fault.On, restarted) {
		return false
	}
	return slices.ContainsFunc(s.machines[m.index].downtimes, func(d downtime) bool {
		return d.from+s.clockTolerance() <= s.askedAt && d.until-s.clockTolerance() >= s.decidedAt
	})
}

// noteBooted records that m has started a node. s may be nil.
func (s *split) noteBooted(m *machine) {
	if s == nil {
		return
	}
	state := &s.machines[m.index]
	state.downtimes = append(state.downtimes, downtime{from: state.ranAt, until: s.world.now})
	state.informed = false
}

// noteReceived records that m has received a message. s may be nil.
func (s *split) noteReceived(m *machine, message gossip.Message) {
	if s == nil {
		return
	}
	if msg, ok := message.(*gossip.MembershipMessage); ok && msg.Step == membership.Decided && msg.Value.Cluster != s.cluster {
		s.machines[m.index].informed = true
	}
}

// stepEnded checks, after a step of m, that a recovery has stopped m exactly if m was off. s may be nil.
func (s *split) stepEnded(m *machine) {
	if s == nil {
		return
	}
	s.machines[m.index].ranAt = s.world.now
	stopped := m.readView != nil && m.readView.State == node.Replaced
	switch {
	case stopped && !s.mayStop(m):
		s.world.violated(sim.SafeRecovery, m, "was running during the recovery between %v and %v, but has stopped serving", s.askedAt, s.decidedAt)
	case !stopped && s.machines[m.index].informed && s.mustStop(m):
		s.world.violated(sim.SafeRecovery, m, "was off during the recovery between %v and %v, but does not obey it", s.askedAt, s.decidedAt)
	}
}
