package engine

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/sim"
	"hearsay/store"
)

// A machine is one computer with a disk that outlives crashes. It takes its inputs in steps. A step
// is open until the disk has it. Only then others hear of it.
type machine struct {
	world       *World
	index       int
	peer        gossip.Peer
	clocks      clocks
	disk        sim.Disk
	disksLost   int               // so far
	wipedBy     *sim.Fault        // took its last disk
	foreign     bool              // its node belongs to a second cluster
	peerIDs     []store.NodeID    // of the node to which it has a stream on each other machine
	bootHistory bootcheck.History // of its last start that the disk has
	node        *node.Node        // nil while the power is off
	readView    *node.ReadView    // of the last step that the disk has
	nodeConfig  node.Config
	profiles    *profile.Table // nil under profile.Fast

	inputs     []node.Input                  // of the open step
	lastTicket node.Ticket                   // of all its starts
	pending    map[node.Ticket]*pendingWrite // by clients
	requests   map[node.Ticket]*input        // other requests to the node

	vector     store.VersionVector // of the last read view …
	vectorHash uint64              // … and its hash
	votes      sim.Votes

	uploadBoot uint64 // names uploads, with
	uploads    uint64 // their number
	expected   map[gossip.Piece]bool

	reads map[uint64]*pendingRead // under way, by operation.readID

	inbox             []input // for the next step; see maxInbox
	bytes             int     // of the messages in it
	busy              bool    // a step is open
	syncedWhilePaused bool    // the disk had the step while the machine was paused
	boots             uint64  // tells a Synced or Wake from before a crash

	timer    time.Duration // when Wake comes, if set
	timerSet bool
	timerID  uint64 // tells the Wake that counts

	fullFaults   int           // that last now …
	full         bool          // … and whether the node knows
	commitDelay  time.Duration // added to each commit
	stalledUntil time.Duration // until when no commit ends
	inputDelay   time.Duration // added to each input and each read
	syncFaults   []*sim.Fault  // make a commit fail
	stoppedBy    *sim.Fault    // ended the node, by a failed commit or because it left, and keeps it down
	archived     bool          // its disk is being archived because its node was removed

	leaveFault    *sim.Fault // makes the node leave the cluster
	leaveEpoch    uint64     // the latest epoch when the node stopped while it was to leave
	backup        backup     // the last
	copyFault     *sim.Fault // the disk was copied, or found to be old
	oldDiskFault  *sim.Fault // the disk was put back or is a copy, and was not found out …
	operatorFault *sim.Fault // … or was, and the operator is not done with it

	forgetID store.NodeID // that an operator wants removed

	crashes, pauses int        // that last now
	powerLoss       *sim.Fault // cuts the power in the next step that has a write …
	crashOnSend     *sim.Fault // … and after the next one that sends what others continue from
}

// An input is one thing that a node receives in a step.
type input struct {
	kind   sim.Kind // Arrived, PeerUp, PeerDown, ClientRequest, or what an operator wants
	other  int
	others []int        // that an operator wants removed together
	from   store.NodeID // the sender of the message
	op     operation

	verified bool // of a PeerUp: the node knows the peer's disk

	packet    *packet // a message
	corrupted bool    // it is not what was sent
}

func (in *input) size() int {
	if in.packet == nil {
		return 0
	}
	return len(in.packet.data)
}

// The bounds of a machine, as a server has them. There is one more input for each peer at most, a
// PeerUp or PeerDown.
const (
	maxInbox      = 1024
	maxInboxBytes = 8 << 20
	maxStepInputs = 64      // of one step
	maxStepBytes  = 1 << 20 // likewise, of messages
)

func (m *machine) running() bool { return m.node != nil && m.pauses == 0 }

// canAnswer reports whether clients are answered from m. No client here takes answers of a replica
// that still needs its first snapshot.
func (m *machine) canAnswer() bool { return m.readView != nil && m.readView.CaughtUp() }

// deliver hands an input to m. An input that finds the inbox full is lost. News of a peer is not:
// it replaces older news of the same peer.
func (w *World) deliver(m *machine, in input) {
	if m.node == nil {
		if in.kind == sim.Arrived {
			w.stats.LostAtDownNode++
		}
		return
	}
	switch in.kind {
	case sim.PeerUp, sim.PeerDown:
		m.dropPeerNews(in.other)
	default:
		if len(m.inbox) >= maxInbox || m.bytes+in.size() > maxInboxBytes {
			w.stats.LostAtFullInbox++
			return
		}
	}
	m.inbox = append(m.inbox, in)
	m.bytes += in.size()
	w.checkInbox(m)
	w.startStep(m)
}

// checkInbox checks that the inbox of m keeps to its bounds, with one PeerUp or PeerDown for each peer.
func (w *World) checkInbox(m *machine) {
	w.stats.LongestInbox = max(w.stats.LongestInbox, len(m.inbox))
	if len(m.inbox) > maxInbox+w.cfg.Nodes || m.bytes > maxInboxBytes {
		w.violated(sim.BoundedResources, m, "holds %d inputs of %d bytes in its inbox", len(m.inbox), m.bytes)
	}
}

func (m *machine) dropPeerNews(other int) {
	if i := m.peerNews(other); i >= 0 {
		m.inbox = slices.Delete(m.inbox, i, i+1)
	}
}

// peerNews returns the place in the inbox of news of a peer, -1 if there is none.
func (m *machine) peerNews(other int) int {
	return slices.IndexFunc(m.inbox, func(in input) bool { return (in.kind == sim.PeerUp || in.kind == sim.PeerDown) && in.other == other })
}

// startStep begins a step of m: inputs and Tick now, Flush when the disk has had its time. It does
// nothing while a step is open or the machine is paused.
func (w *World) startStep(m *machine) {
	if !m.running() || m.busy {
		return
	}
	m.busy = true
	now := m.clocks.readByNode(w.now)
	w.observer.StepBegan(m, now.Wall, len(m.inbox) == 0)
	m.inputs = m.inputs[:0]
	m.reportDiskSpace()
	taken, bytes, writes := 0, 0, 0
	for taken < len(m.inbox) && taken < maxStepInputs && bytes < maxStepBytes {
		in := &m.inbox[taken]
		taken++
		bytes += in.size()
		if in.kind == sim.ClientRequest {
			writes++
		}
		w.applyInput(m, now, in)
	}
	m.inbox = slices.Delete(m.inbox, 0, taken)
	m.bytes -= bytes
	if !m.node.Prepare(now, m.inputs) {
		m.busy = false
		w.setTimer(m)
		return
	}
	sync := w.commitTime(m) + time.Duration(1+taken)*m.inputDelay
	w.schedule(event{at: w.now + sync, kind: sim.Synced, machine: m.index, id: m.boots})
	if m.powerLoss != nil && writes > 0 {
		after := time.Duration(sim.Below(w.rand("doom", m.powerLoss.ID, uint64(m.index)), uint64(sync)))
		w.schedule(event{at: w.now + after, kind: sim.PowerLoss, machine: m.index, id: m.boots})
	}
}

// feed adds an input to the open step.
func (m *machine) feed(in node.Input) { m.inputs = append(m.inputs, in) }

// request returns the ticket under which the node of m replies to in.
func (m *machine) request(in *input) node.Ticket {
	m.lastTicket++
	m.requests[m.lastTicket] = new(*in)
	return m.lastTicket
}

// requestDone takes the reply to a request that is no client's.
func (w *World) requestDone(m *machine, in *input, err error) {
	switch {
	case err != nil:
		w.refused(m, in, err)
	case in.kind == sim.PeerUp:
		if m.peerNews(in.other) >= 0 {
			return // the stream has broken meanwhile
		}
		in.verified = true
		m.inbox = slices.Insert(m.inbox, 0, *in) // before what the peer has sent
		w.checkInbox(m)
	case in.kind == sim.ForgetRequest:
		for _, other := range in.others {
			w.machines[other].forgetID = w.machines[other].peer.ID
		}
	}
}

// refused takes the refusal of a request that is no client's.
func (w *World) refused(m *machine, in *input, reason error) {
	if in.kind == sim.PeerUp {
		if other := w.machines[in.other]; other.peer.ID == in.from { // else another node runs there by now
			w.rejectPeer(m, other, reason)
		}
		return
	}
	w.recordStep(sim.Step{Kind: sim.Refused, Machine: m.index, Detail: reason.Error()}, errorCode(reason))
	if in.kind == sim.DrainRequest {
		in.others, m.leaveFault = []int{m.index}, nil
	}
	w.deny(m, in.others, reason)
}

func (w *World) applyInput(m *machine, now clock.Reading, in *input) {
	switch in.kind {
	case sim.Arrived:
		if m.peerIDs[in.other] == in.from || !w.isDuplicate(w.machines[in.other]) {
			w.receive(m, in)
		}
	case sim.PeerUp:
		if in.verified {
			w.openStream(m, in)
		} else {
			w.connectPeer(m, w.machines[in.other])
		}
	case sim.PeerDown:
		w.disconnectPeer(m, in.other)
	case sim.Preconnected:
		w.connectAll(m)
	case sim.ForgetRequest:
		w.forgetNodes(m, in)
	case sim.DrainRequest:
		m.feed(node.DrainRequest{Ticket: m.request(in)})
	case sim.RejectedAsCopy:
		m.feed(node.RejectedAsCopy{By: in.from, Reason: "its disk is old"})
	case sim.ClientRequest:
		if m.foreign {
			w.refuse(m, in.op, errForeignCluster)
			return
		}
		w.write(m, now, in.op)
	}
}

// finishStep ends the open step of m: now others hear of it.
func (w *World) finishStep(m *machine) {
	if m.pauses > 0 {
		m.syncedWhilePaused = true
		return
	}
	out, ok := w.flush(m)
	if !ok {
		return
	}
	m.busy = false
	for _, r := range out.Replies {
		w.recordStep(sim.Step{Kind: sim.Replied, Machine: m.index, ID: uint64(r.Ticket)})
		if in := m.requests[r.Ticket]; in != nil {
			delete(m.requests, r.Ticket)
			w.requestDone(m, in, r.Err)
			continue
		}
		w.reply(m, r)
	}
	w.send(m, out.Messages)
	if w.crashAfterSend(m, out.Messages) {
		return
	}
	w.dropUploads(m, out.Drop...)
	if m.node.Drained() {
		w.finishLeave(m)
		return
	}
	w.setTimer(m)
	if len(m.inbox) > 0 {
		w.startStep(m)
	}
}

// flush commits the open step of m and publishes its read view.
func (w *World) flush(m *machine) (node.Output, bool) {
	out, err := m.node.Commit()
	if err != nil && (w.stopForFailedSync(m, err) || w.stopForStaleDisk(m, err) || w.switchCluster(m, err) || w.archiveRemoved(m, err)) {
		return out, false
	}
	if err != nil {
		w.violated("flush", m, "Flush at %s: %v", m.peer.ID, err)
		return out, false
	}
	m.bootHistory = m.node.BootHistory()
	if out.ReadView != nil {
		w.advanceProfile(m, out.ReadView)
		w.closeReadView(m)
		m.readView = out.ReadView
	}
	if m.foreign = w.isForeign(m); m.foreign {
		w.closeReadView(m)
		return out, true
	}
	if out.ReadView != nil {
		w.published(m)
	}
	w.observer.StepEnded(m, out.ReadView != nil)
	return out, true
}

// published takes in what the new read view of m says.
func (w *World) published(m *machine) {
	if e := m.node.Epoch(); e.Number > w.epoch.Number {
		if slices.ContainsFunc(e.Removed, func(r membership.Removed) bool { return r.Epoch > w.epoch.Number }) {
			w.removedAt = w.now
		}
		w.epoch = *e
	}
	w.stable = clock.Later(w.stable, m.readView.Stable)
	if v := m.readView.Vector; len(v) == 0 || len(v) != len(m.vector) || &v[0] != &m.vector[0] { // it shares its memory until it changes
		m.vector, m.vectorHash = v, gossip.HashVector(v)
	}
	w.digest.add(m.vectorHash)
}

func (w *World) closeReadView(m *machine) {
	if m.readView == nil {
		return
	}
	if err := m.readView.Entries.Close(); err != nil {
		w.violated("store", m, "close a snapshot at %s: %v", m.peer.ID, err)
	}
	m.readView = nil
}

// setTimer wakes m when its node asks for that. A timer that is set for an earlier time stays, and
// is set again when it fires.
func (w *World) setTimer(m *machine) {
	at := max(w.now, m.clocks.timeAt(m.node.NextStep()))
	if m.timerSet && m.timer <= at {
		return
	}
	m.timer, m.timerSet = at, true
	m.timerID++
	w.schedule(event{at: at, kind: sim.Wake, machine: m.index, id: m.timerID})
}

func (w *World) fireTimer(m *machine) {
	m.timerSet = false
	if !m.running() || m.busy {
		return // the end of the step, or of the pause, sets it again
	}
	if m.clocks.read(w.now).Mono < m.node.NextStep() {
		w.setTimer(m)
		return
	}
	w.startStep(m)
}

// crash cuts the power of m, now or, by a draw, between the apply and the sync of its next write.
func (w *World) crash(m *machine, f *sim.Fault) {
	m.crashes++
	if m.node == nil {
		return
	}
	m.powerLoss = f
	if m.busy || f.IsAbrupt() || sim.Happens(w.rand("crash now", f.ID, uint64(m.index)), 500) {
		w.powerOff(m)
	}
}

// powerOff stops m. A draw decides whether the disk has the open step. If so, the step is durable
// though no other machine has heard of it.
func (w *World) powerOff(m *machine) {
	f := m.powerLoss
	m.powerLoss = nil
	if m.busy && !f.IsAbrupt() && sim.Happens(w.rand("open turn survives", f.ID, uint64(m.index)), 500) {
		w.stats.StepsSurvived++
		if _, ok := w.flush(m); !ok {
			return // the disk failed, or the run has ended
		}
	} else if m.busy {
		w.stats.StepsLost++
	}
	w.stop(m, f)
}

// stop leaves of m what its disk has.
func (w *World) stop(m *machine, f *sim.Fault) {
	m.foreign = false
	w.closeReadView(m)
	w.keepUnsynced(m, f)
	m.disk.Crash()
	m.node, m.inbox, m.bytes, m.busy, m.syncedWhilePaused, m.timerSet = nil, nil, 0, false, false, false
	if m.leaveFault != nil {
		m.leaveEpoch = w.epoch.Number
	}
	m.expected, m.leaveFault = nil, nil
	m.boots++
	clear(m.reads)
	clear(m.requests)
	w.recordUnanswered(m)
	clear(m.pending)
	w.observer.Crashed(m)
	w.suspect(m, f.ID)
}

// endCrash ends a fault that had cut the power of m, or was about to.
func (w *World) endCrash(m *machine, f *sim.Fault) {
	if m.crashOnSend == f {
		m.crashOnSend = nil
	}
	w.restart(m, f.ID)
}

// restart starts m again, unless another fault keeps it down. Cause names the start in draws.
func (w *World) restart(m *machine, cause uint64) {
	m.crashes--
	if m.crashes > 0 {
		return
	}
	m.powerLoss = nil
	if m.node != nil {
		return
	}
	if m.copyFault != nil && w.isDuplicate(m) {
		m.oldDiskFault = m.copyFault // as in endCopy
	}
	w.boot(m, cause)
	w.announce(m, cause, true)
}

// boot starts m on what its disk holds. Cause names the start in draws.
func (w *World) boot(m *machine, cause uint64) {
	cfg := node.DefaultConfig()
	cfg.ID, cfg.Region, cfg.Name, cfg.MaxSkew = m.peer.ID, m.peer.Region, m.peer.Name, w.cfg.MaxSkew
	cfg.PropagationBound = w.cfg.PropagationBound
	w.bootstrapConfig(m, &cfg)
	cfg.Gossip.Membership.Silence = replaceAfterSilence
	if w.cfg.RemovesSilentMembers() {
		cfg.Gossip.Membership.Horizon = shortHorizon
	}
	if !w.cfg.RareRepair {
		cfg.Gossip.RepairInterval, cfg.Gossip.Scrub = repairInterval, scrub
	}
	w.cfg.gcConfig(&cfg.Gossip)
	w.batchConfig(&cfg.Gossip)
	largeConfig(&cfg)
	if w.cfg.SyncInterval > sim.SyncAlways {
		cfg.SyncInterval = w.cfg.SyncInterval
	}
	cfg.Rand = func(purpose string, a, b uint64) uint64 {
		return w.noise(purpose, uint64(m.index), cause, a, b)
	}
	cfg.Observe = func(e node.Event) { w.nodeEvent(m, e) }
	cfg.Arrived = m.arrived
	m.uploadBoot, m.uploads, m.expected = w.rand("life", uint64(m.index), cause), 0, map[gossip.Piece]bool{}
	if err := m.disk.Sweep(); err != nil {
		w.violated("restart", m, "sweep of %s: %v", m.peer.ID, err)
		return
	}
	if w.cfg.Tune != nil {
		w.cfg.Tune(&cfg)
	}
	w.cfg.limitConfig(&cfg.Gossip)
	n, err := node.New(cfg, m.disk)
	if w.archiveRemoved(m, err) {
		return
	}
	if err != nil {
		w.violated("restart", m, "start of %s: %v", m.peer.ID, err)
		return
	}
	m.node, m.nodeConfig = n, cfg
	m.peerIDs = make([]store.NodeID, len(w.machines))
	m.clocks.boot(w.now)
	w.observer.Booted(m)
	w.startStep(m)
}

func (w *World) pause(m *machine, f *sim.Fault) {
	m.pauses++
	w.suspect(m, f.ID)
}

func (w *World) resume(m *machine, f *sim.Fault) {
	m.pauses--
	if m.running() && m.syncedWhilePaused {
		m.syncedWhilePaused = false
		w.finishStep(m)
	}
	if m.running() && !m.busy {
		w.setTimer(m)
		w.startStep(m)
	}
	w.announce(m, f.ID, true)
}

// suspend makes m sleep, while its monotonic clock stands still.
func (w *World) suspend(m *machine, f *sim.Fault) {
	m.clocks.sleep(w.now)
	w.pause(m, f)
}

func (w *World) wake(m *machine, f *sim.Fault) {
	m.clocks.wake(w.now)
	w.resume(m, f)
}
