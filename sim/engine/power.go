package engine

import "hearsay/sim"

// power records why a machine is off or paused, or is about to stop.
type power struct {
	holds       int        // how many faults keep the machine off; it restarts when this drops to 0
	pauses      int        // how many faults keep the machine paused
	pendingLoss *sim.Fault // the fault that will cut the power, at the latest during the next step that has a write
	crashOnSend *sim.Fault // the fault that will cut the power once the node sends a vote, a lease grant or a snapshot page
	stopping    *sim.Fault // the proc.stop fault for which the node is shutting down
	stoppedBy   *sim.Fault // the fault that stopped the node, by a failed sync or a drain, and keeps it down
	archived    bool       // the node is stopping because it was removed, and its disk is being archived
}

// keepOff prevents a restart until a matching call of release. It does not stop a running node.
func (p *power) keepOff() { p.holds++ }

// release undoes one keepOff, and reports whether the machine may run again.
func (p *power) release() bool {
	p.holds--
	if p.holds > 0 {
		return false
	}
	p.pendingLoss = nil
	return true
}

// keepOffUntilEndOf is like keepOff, for a fault that does not always stop the node.
func (p *power) keepOffUntilEndOf(f *sim.Fault) {
	p.keepOff()
	p.stoppedBy = f
}

// clearStop records that the fault of keepOffUntilEndOf has ended.
func (p *power) clearStop() { p.stoppedBy = nil }

func (p *power) expectLoss(f *sim.Fault) { p.pendingLoss = f }

func (p *power) clearLoss() { p.pendingLoss = nil }

func (p *power) armCrashOnSend(f *sim.Fault) { p.crashOnSend = f }

func (p *power) disarmCrashOnSend(f *sim.Fault) {
	if p.crashOnSend == f {
		p.crashOnSend = nil
	}
}

func (p *power) beginStopping(f *sim.Fault) { p.stopping = f }

func (p *power) endStopping() { p.stopping = nil }

func (p *power) setArchived(archived bool) { p.archived = archived }

func (p *power) pause() { p.pauses++ }

func (p *power) resume() { p.pauses-- }

func (p *power) paused() bool { return p.pauses > 0 }
