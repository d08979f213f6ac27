package engine

import (
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/sim"
)

// attach makes n the node of m. The random choices for this start are derived from cause.
func (m *machine) attach(n *node.Node, cfg node.Config, cause uint64) {
	m.collectLetters() // and lose them
	m.node = n
	m.nodeConfig = cfg
	m.uploads = newUploads(m.rand("life", uint64(m.index), cause))
	m.clocks.boot(m.now)
}

// halt discards the node of m, and whatever f does not let its disk keep. It returns the writes
// that will never get a reply.
func (m *machine) halt(f *sim.Fault) (unanswered []*pendingWrite) {
	m.closeReadView()
	m.reportDrain()
	m.keepUnsynced(f)
	m.disk.Crash()
	if m.node != nil && m.node.ExceedsBound() {
		m.stats.AlarmTime -= m.measuredTimeLeft()
	}

	m.node = nil
	m.inbox = inbox{}
	m.step = step{}
	m.uploads = uploads{}
	m.timer.cancel()
	if m.departure.leave != nil {
		m.departure.drainInterrupted(m.latest.epoch.Number)
	}
	m.power.endStopping()
	m.boots++
	unanswered = m.tickets.writesInOrder()
	m.tickets.abandon()
	return unanswered
}

// deliver gives an input to m, and starts a step.
func (m *machine) deliver(in input) {
	m.collectLetters()
	if m.accept(&in) {
		m.startStep()
	}
}

// accept puts an input into the inbox. It reports false if the input is lost, because the machine
// is off or its inbox is full.
func (m *machine) accept(in *input) bool {
	switch {
	case m.node == nil:
		if in.kind == sim.Arrived {
			m.stats.LostAtDownNode++
		}
	case !m.inbox.add(in):
		m.stats.LostAtFullInbox++
	default:
		m.checkInbox()
		return true
	}
	return false
}

// post sends a letter on its way to m.
func (m *machine) post(l letter) {
	if !m.running() {
		m.collectLetters() // no step does, and the limits of the inbox must apply
	}
	m.mailbox.add(l)
}

// collectLetters moves the letters that have arrived to the inbox.
func (m *machine) collectLetters() {
	m.mailbox.take(m.now, func(l *letter) {
		if in, ok := m.letters.inputOf(m.index, l); ok {
			m.accept(&in)
		}
	})
}

// checkInbox reports a violation if the inbox of m exceeds its limits by more than one PeerUp or
// PeerDown for each peer.
func (m *machine) checkInbox() {
	m.stats.LongestInbox = max(m.stats.LongestInbox, m.inbox.len())
	queued := m.inbox.others
	if queued.count > node.MaxQueuedMessages+m.cfg.Nodes || queued.bytes > node.MaxQueuedBytes {
		m.violated(sim.BoundedResources, "has %d inputs with %d bytes in its inbox", queued.count, queued.bytes)
	}
}

// startStep begins a step of m. It calls Node.Prepare now, and schedules Node.Commit for when the
// disk has finished. It does nothing while a step is open or the machine is paused. A step is open
// from Prepare until Commit, or ends at once if Prepare leaves nothing to commit.
//
// The simulation goes on while the step is open. New inputs wait in the inbox, a Wake event starts
// no step, and reads use the previous read view. The step ends in one of three ways:
//
//	normally  Prepare ─────────── Synced: Commit, send
//	paused    Prepare ── pause ── Synced: only noted ── resume: Commit, send
//	crashed   Prepare ── powerOff: perhaps Commit ── Synced: ignored
//
// In the first two, steps.finishStep sends the replies and messages, unless Commit fails and the
// node stops. After a crash nothing is sent, but steps.powerOff commits half of the steps unless
// the fault is abrupt. A write can thus be durable although nobody has heard of it. The Synced
// event stays in the queue, and its outdated m.boots keeps it from ending a step after the restart.
//
// A crash can also wait for a step with a client's write (see processFaults.crash). Such a step
// schedules its own PowerLoss event, at a random time before Synced.
func (m *machine) startStep() {
	if !m.running() || m.step.open {
		return
	}
	m.step.open = true
	now := m.Clock()
	m.observer.StepBegan(m, now, m.inbox.len() == 0)
	m.collectLetters()

	m.feed(node.DiskSpace{Full: m.diskFaults.reportFull()})
	if m.step.flush {
		m.step.flush = false
		m.feed(node.Flush{})
	}
	hasWrite := false
	taken := m.inbox.take(func(in *input) {
		hasWrite = hasWrite || in.kind == sim.ClientRequest
		in.source.applyInput(m.index, in)
	})

	pending := m.node.Prepare(now, m.step.inputs)
	m.step.inputs = emptied(m.step.inputs)
	m.step.received = emptied(m.step.received)
	if !pending {
		m.step.open = false
		m.setTimer()
		return
	}

	takes := m.commitTime() + m.inputDelay(1+taken)
	m.schedule(event{at: m.now + takes, kind: sim.Synced, machine: m.index, id: m.boots})
	if f := m.power.pendingLoss; f != nil && hasWrite {
		after := time.Duration(sim.Below(m.rand("doom", f.ID, uint64(m.index)), uint64(takes)))
		m.losePowerAfter(after, f)
	}
}

// feed adds an input to the step that m is preparing.
func (m *machine) feed(in node.Input) { m.step.inputs = append(m.step.inputs, in) }

// feedMessage is like feed, but allocates nothing for the most frequent input.
func (m *machine) feedMessage(in *input, message gossip.Message) {
	received := node.Received{From: in.from, Message: message}
	if in.arrived > 0 {
		received.At = m.mailbox.stamp(&m.clocks, in.arrived)
	}
	m.step.received = append(m.step.received, received)
	m.feed(&m.step.received[len(m.step.received)-1])
}

// flush tells the node in its next step that a request is waiting.
func (m *machine) flush() { m.step.flush = true }

// closeStep lets the next step begin.
func (m *machine) closeStep() { m.step.open = false }

// setSyncedWhilePaused records whether the open step waits only for the end of a pause.
func (m *machine) setSyncedWhilePaused(synced bool) { m.step.syncedWhilePaused = synced }

// losePowerAfter schedules the moment at which f cuts the power of m.
func (m *machine) losePowerAfter(after time.Duration, f *sim.Fault) {
	m.power.expectLoss(f)
	m.schedule(event{at: m.now + after, kind: sim.PowerLoss, machine: m.index, id: m.boots})
}

// setTimer wakes m at the time that its node asks for. If the timer is set to an earlier time, it
// is left alone and set again when it fires.
func (m *machine) setTimer() {
	at := max(m.now, m.clocks.timeAt(m.node.NextStep()))
	if id, changed := m.timer.arm(at); changed {
		m.schedule(event{at: at, kind: sim.Wake, machine: m.index, id: id})
	}
}

// fireTimer handles the Wake event with the given ID.
func (m *machine) fireTimer(id uint64) {
	if !m.timer.fire(id) || !m.running() || m.step.open {
		return // the end of the step or of the pause sets the timer again
	}
	if m.Clock().Mono < m.node.NextStep() {
		m.setTimer()
		return
	}
	m.startStep()
}

// reportDrain tells the observer if a server would now report to the operator that the drain of m
// has succeeded, and returns whether it did. It is called after each step and when the node stops.
func (m *machine) reportDrain() (left bool) {
	if m.departure.leave == nil {
		return false
	}
	done, err := node.DrainResult(m.readView)
	left = done && err == nil
	if left {
		m.observer.Left(m)
	}
	return left
}
