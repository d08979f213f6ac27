package engine

import (
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// runFaults are the faults of a run.
type runFaults struct {
	all         []sim.Fault
	active      []bool // by fault: it has begun and not ended
	denials     []sim.Denial
	saved       map[*sim.Fault]savedBackup // by RestoreBackup faults that have not ended
	voidEntries []*store.Entry             // that only the last removed node had
	bitRot      bool                       // an entry was spoilt
}

// machineFaults are the present effects of faults on one machine.
type machineFaults struct {
	crashes, pauses int           // that last now
	powerLoss       *sim.Fault    // cuts the power in the next step that has a write …
	crashOnSend     *sim.Fault    // … and after the next one that sends what others continue from
	stoppedBy       *sim.Fault    // ended the node, by a failed commit or because it left, and keeps it down
	inputDelay      time.Duration // added to each input and each read

	fullDisks    int           // that last now …
	knowsFull    bool          // … and whether the node knows
	commitDelay  time.Duration // added to each commit
	stalledUntil time.Duration // until when no commit ends
	failedSyncs  []*sim.Fault  // make a commit fail

	disksLost    int        // so far
	backup       backup     // the last
	copy         *sim.Fault // the disk was copied, or found to be old
	oldDisk      *sim.Fault // the disk was put back or is a copy, and was not found out …
	withOperator *sim.Fault // … or was, and the operator is not done with it

	restore *restoreRun // in progress

	leave      *sim.Fault   // makes the node leave the cluster
	leaveEpoch uint64       // the latest epoch when the node stopped while it was to leave
	forgetID   store.NodeID // that an operator wants removed
	archived   bool         // its disk is being archived because its node was removed
}

// An effect begins or ends a fault at one machine.
type effect func(*machine, *sim.Fault)

// effects returns how a fault begins and ends at each of its machines. Network faults have no such
// effects; see network.randomDelivery.
func (w *World) effects(spec fault.Spec) (begin, end effect) {
	nothing := func(*machine, *sim.Fault) {}
	switch s := spec.(type) {
	case fault.ProcCrash:
		return w.crash, w.endCrash
	case fault.ProcCrashOnVote, fault.ProcCrashOnSnapshot:
		return w.awaitSend, w.endCrash
	case fault.ProcPause:
		return w.pause, w.resume
	case fault.ProcSuspend:
		return w.suspend, w.wake
	case fault.ProcSlow:
		return addWhileActive(s.By, func(m *machine) *time.Duration { return &m.faults.inputDelay })
	case fault.ProcWipe:
		if s.Init {
			return w.wipe, w.restartAndInit
		}
		return w.wipe, w.endCrash
	case fault.ProcRestore:
		return w.backUp, w.restore
	case fault.ProcClone:
		return w.copyDisk, func(_ *machine, f *sim.Fault) { w.endCopy(f) }

	case fault.DiskSlow:
		return addWhileActive(s.By, func(m *machine) *time.Duration { return &m.faults.commitDelay })
	case fault.DiskStall:
		return w.stallDisk, nothing
	case fault.DiskFull:
		return func(m *machine, _ *sim.Fault) { m.faults.fullDisks++ }, func(m *machine, _ *sim.Fault) { m.faults.fullDisks-- }
	case fault.DiskFsyncFail:
		return w.failNextSync, w.repairDisk
	case fault.DiskBitRot:
		return func(m *machine, f *sim.Fault) { w.injectBitRot(m, f.ID, s.Alter) }, nothing

	case fault.ClockStep:
		return addWhileActive(s.By, func(m *machine) *time.Duration { return &m.clocks.jump })
	case fault.ClockNudge:
		return func(m *machine, _ *sim.Fault) { m.clocks.step(s.By, w.cfg.MaxSkew/5) }, nothing
	case fault.ClockDrift:
		return func(m *machine, _ *sim.Fault) { m.clocks.changeRate(w.now, s.Rate.PerSecond()) },
			func(m *machine, _ *sim.Fault) { m.clocks.changeRate(w.now, -s.Rate.PerSecond()) }

	case fault.MemberJoin:
		return nothing, w.join // holdBackJoining has kept the machine off since the start of the run
	case fault.MemberLeave:
		return w.drain, w.rejoin
	case fault.MemberInterruptDrain:
		return w.drain, w.interruptDrain
	case fault.MemberForget:
		return w.askToForget, nothing
	case fault.MemberSuspect:
		return w.suspectFalsely, w.endFalseSuspicion

	case fault.ClusterInit:
		return w.scheduleInit, nothing
	case fault.ClusterLoseMajority:
		return w.wipe, w.restartAndRecover
	case fault.ClusterRestoreBackup:
		return w.takeBackup, w.restoreBackup
	}
	panic("sim: the engine does not implement the fault " + spec.Kind().Name)
}

// addWhileActive returns the effects of a fault that adds d to a field of the machine until it ends.
func addWhileActive(d time.Duration, field func(*machine) *time.Duration) (begin, end effect) {
	return func(m *machine, _ *sim.Fault) { *field(m) += d }, func(m *machine, _ *sim.Fault) { *field(m) -= d }
}

// affected returns the machines at which the effects of f take place.
func affected(f *sim.Fault) []int {
	if f.Spec.Kind().Target == fault.NodesBy {
		return f.By
	}
	return f.On
}

func (w *World) inject(i int) {
	if w.healed {
		return
	}
	f := &w.faults.all[i]
	if fault.Is[fault.ProcWipe](f.Spec) && !w.survivesLossOf(f.On...) {
		w.deny(w.machines[f.On[0]], f.On, sim.ErrFaultSkipped)
		return
	}
	w.faults.active[i] = true
	w.observer.FaultBegins()
	w.stats.Faults[f.Spec.Kind().Name]++
	if f.Spec.Kind().IsNetwork() {
		w.network.faults = append(w.network.faults, f)
		w.eachCutPair(f, func(a, b int) { w.notifyDown(a, b, f.ID) })
		return
	}
	begin, _ := w.effects(f.Spec)
	for _, i := range affected(f) {
		begin(w.machines[i], f)
	}
}

// endFault ends a fault, unless healing has ended it or it lasts for good.
func (w *World) endFault(i int) {
	if w.faults.active[i] && !w.healed {
		w.faults.active[i] = false
		w.revert(&w.faults.all[i], affected(&w.faults.all[i]))
	}
}

// revert ends a fault at some of its machines.
func (w *World) revert(f *sim.Fault, machines []int) {
	if f.Spec.Kind().IsNetwork() {
		w.network.endFault(f)
		w.eachCutPair(f, func(a, b int) { w.notifyUp(a, b, f.ID) })
		return
	}
	_, end := w.effects(f.Spec)
	for _, i := range machines {
		end(w.machines[i], f)
	}
}

// maxDenials bounds how many a run keeps. An operator asks again and again.
const maxDenials = 100

// deny notes that m does not do to others what it was asked for.
func (w *World) deny(m *machine, others []int, why error) {
	if len(w.faults.denials) < maxDenials {
		w.faults.denials = append(w.faults.denials, sim.Denial{At: w.now, Machines: others, By: m.index, Reason: why})
	}
}
