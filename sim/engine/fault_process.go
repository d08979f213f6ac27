package engine

import "hearsay/sim"

// processFaults carries out the faults that kill or pause a node.
type processFaults struct {
	*env
	fleet      *fleet
	detector   *detector
	supervisor *supervisor
	operator   *operator
	steps      *steps
}

// kill cuts the power of m now, and keeps it off until a restart.
func (p *processFaults) kill(m *machine, f *sim.Fault) {
	m.power.keepOff()
	if m.node != nil {
		p.steps.powerOff(m, f)
	}
}

// crash cuts the power of m, either now or during its next write, after the write is applied but
// before it is synced.
func (p *processFaults) crash(m *machine, f *sim.Fault) {
	m.power.keepOff()
	if m.node == nil {
		return
	}
	m.power.expectLoss(f)
	if m.step.open || p.cfg.isAbrupt(f) || sim.Happens(p.rand("crash now", f.ID, uint64(m.index)), 500) {
		p.steps.powerOff(m, f)
	}
}

// awaitSend arranges for m to crash once it has sent the kind of message that f waits for.
func (p *processFaults) awaitSend(m *machine, f *sim.Fault) {
	m.power.keepOff()
	m.power.armCrashOnSend(f)
}

// wipe crashes m and replaces its disk. A new node with the same name starts when the fault ends.
func (p *processFaults) wipe(m *machine, f *sim.Fault) {
	p.kill(m, f)
	p.fleet.newDisk(m)
}

// endShutDown restarts m. It first kills a node that is still shutting down, as a supervisor would.
func (p *processFaults) endShutDown(m *machine, f *sim.Fault) {
	if m.power.stopping == f {
		p.steps.powerOff(m, f)
	}
	p.supervisor.restart(m, f.ID)
}

// interruptDrain either restarts m or cancels its drain, at random, unless the drain that f began
// has finished.
func (p *processFaults) interruptDrain(m *machine, f *sim.Fault) {
	switch {
	case m.departure.leave != f:
		p.supervisor.rejoin(m, f)
	case sim.Happens(p.rand("drain is cancelled", f.ID), 500):
		p.operator.ask(m, sim.CancelDrain)
	default:
		m.power.keepOff()
		p.steps.powerOff(m, f)
		p.supervisor.restart(m, f.ID)
	}
}

func (p *processFaults) pause(m *machine, f *sim.Fault) {
	m.power.pause()
	if !p.detector.overlooks(f) {
		p.detector.suspect(m, f.ID)
	}
}

func (p *processFaults) resume(m *machine, f *sim.Fault) {
	m.power.resume()
	m.mailbox.disturb(p.now)
	if m.running() && m.step.syncedWhilePaused {
		m.setSyncedWhilePaused(false)
		p.steps.finishStep(m)
	}
	if m.running() && !m.step.open {
		m.setTimer()
		m.startStep()
	}
	p.detector.announce(m, f.ID)
}

// suspend pauses m and stops its monotonic clock.
func (p *processFaults) suspend(m *machine, f *sim.Fault) {
	m.clocks.sleep(p.now)
	p.pause(m, f)
}

// wake ends the suspension of m. In a run with noise, its operating system often reports nothing,
// like that of a frozen virtual machine.
func (p *processFaults) wake(m *machine, f *sim.Fault) {
	m.clocks.wake(p.now, !p.cfg.Noise || sim.Happens(p.rand("suspension is reported", f.ID), 500))
	p.resume(m, f)
}
