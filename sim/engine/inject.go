package engine

import (
	"time"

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

// An effect is how a fault begins or ends at one machine.
type effect func(*machine, *sim.Fault)

// effects returns how faults of a kind begin and end at each of their machines, nil for faults of
// messages.
func (w *World) effects(kind sim.FaultKind) (begin, end effect) {
	nothing := func(*machine, *sim.Fault) {}
	switch kind {
	case sim.Crash:
		return w.crash, w.endCrash
	case sim.VoteCrash, sim.SnapshotCrash:
		return w.awaitSend, w.endCrash
	case sim.Wipe:
		return w.wipe, w.endCrash
	case sim.ConcurrentInit:
		return w.scheduleInit, nothing
	case sim.InitAgain:
		return w.wipe, w.restartAndInit
	case sim.LoseMajority:
		return w.wipe, w.restartAndRecover
	case sim.Join:
		return nothing, w.join // it is away from the start
	case sim.Leave:
		return w.drain, w.rejoin
	case sim.InterruptDrain:
		return w.drain, w.interruptDrain
	case sim.RestoreBackup:
		return w.takeBackup, w.restoreBackup
	case sim.Forget:
		return w.askToForget, nothing
	case sim.Pause:
		return w.pause, w.resume
	case sim.Suspend:
		return w.suspend, w.wake
	case sim.FalseSuspicion:
		return w.suspectFalsely, w.endFalseSuspicion
	case sim.ClockStep:
		return func(m *machine, f *sim.Fault) { m.clocks.step(f.Amount, w.cfg.MaxSkew/5) }, nothing
	case sim.ClockJump:
		return addAmount(func(m *machine) *time.Duration { return &m.clocks.jump })
	case sim.Drift:
		return func(m *machine, f *sim.Fault) { m.clocks.changeRate(w.now, f.Amount) },
			func(m *machine, f *sim.Fault) { m.clocks.changeRate(w.now, -f.Amount) }
	case sim.SlowProcess:
		return addAmount(func(m *machine) *time.Duration { return &m.faults.inputDelay })
	case sim.SlowDisk:
		return addAmount(func(m *machine) *time.Duration { return &m.faults.commitDelay })
	case sim.StalledDisk:
		return w.stallDisk, nothing
	case sim.FullDisk:
		return func(m *machine, _ *sim.Fault) { m.faults.fullDisks++ }, func(m *machine, _ *sim.Fault) { m.faults.fullDisks-- }
	case sim.FailedSync:
		return w.failNextSync, w.repairDisk
	case sim.Restore:
		return w.backUp, w.restore
	case sim.CopyDisk:
		return w.copyDisk, func(_ *machine, f *sim.Fault) { w.endCopy(f) }
	case sim.BitRot:
		return w.injectBitRot, nothing
	}
	return nil, nil
}

// addAmount returns the effects of a fault that adds its amount to a field until it ends.
func addAmount(field func(*machine) *time.Duration) (begin, end effect) {
	return func(m *machine, f *sim.Fault) { *field(m) += f.Amount }, func(m *machine, f *sim.Fault) { *field(m) -= f.Amount }
}

// affected returns the machines at which f has its effects.
func affected(f *sim.Fault) []int {
	if f.Kind == sim.Forget || f.Kind == sim.FalseSuspicion {
		return f.B
	}
	return f.A
}

func (w *World) inject(i int) {
	if w.healed {
		return
	}
	f := &w.faults.all[i]
	if (f.Kind == sim.Wipe || f.Kind == sim.InitAgain) && !w.survivesLossOf(f.A...) {
		w.deny(w.machines[f.A[0]], f.A, sim.ErrFaultSkipped)
		return
	}
	w.faults.active[i] = true
	w.observer.FaultBegins()
	w.stats.Faults[f.Kind]++
	begin, _ := w.effects(f.Kind)
	if begin == nil {
		w.network.faults = append(w.network.faults, f)
		w.eachCutPair(f, func(a, b int) { w.notifyDown(a, b, f.ID) })
		return
	}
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
	_, end := w.effects(f.Kind)
	if end == nil {
		w.network.endFault(f)
		w.eachCutPair(f, func(a, b int) { w.notifyUp(a, b, f.ID) })
		return
	}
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
