package gossip

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/store"
)

// statuses are what this node owes others of its own progress.
type statuses struct {
	next  time.Duration // Reading.Mono
	due   bool
	round uint64 // counts the times when a status was due

	hash        uint64              // of the version vector
	moved       store.VersionVector // what moved since a status was due …
	movedBefore store.VersionVector // … and between that one and the one before
	stableRound uint64              // in which the stable timestamp last advanced

	neighbors      []*peer // they get each status; see neighbors.go
	neighborsStale bool    // peers came or went since these were chosen
	queue          []*peer // they get one in this step
	othersDue      bool    // other peers get one when the next is due

	received bool // see StatusReceived
}

func (e *Engine) receiveStatus(now clock.Reading, p *peer, s *Status) error {
	s = e.withoutFutureClaims(s)
	if err := e.checkBoot(p, s); err != nil {
		return err
	}
	if s.Wall > 0 {
		e.clocks.table.Add(now, p.ID, s.Wall)
	}
	if s.Facts.Epoch < e.progress.epoch || !e.isMember() {
		e.membership.ObservePeer(now.Mono, p.ID, s.Facts.Epoch)
	}
	p.epoch = max(p.epoch, s.Facts.Epoch)
	neededSnapshot := p.needsSnapshot
	e.receiveFacts(p, s)
	e.status.received = e.status.received || p.memberIndex >= 0 && s.Facts.Epoch <= e.progress.epoch
	if neededSnapshot && !p.needsSnapshot {
		for _, m := range slices.Concat(p.held.vector, p.held.applied) { // it can send these now
			e.noteGapAt(now, p, m)
		}
	}
	if !e.receiveVectors(now, p, s) {
		e.replica.Observe(MessageRefused{From: p.ID, Why: "status names more origins than the bound"})
		return nil
	}
	e.measureRelay(now, p, s)
	if s.RequestFull {
		p.due.full = true
		e.scheduleStatus(p)
	}
	if s.isAnswer() {
		p.fullSentAt, p.answeredAt = 0, now.Mono
		return nil
	}
	if p.far {
		e.answerWriter(now, p, s)
	}
	e.compareHashes(now, p, s)
	return nil
}

// receiveVectors notes what p holds. It reports false if p names too many origins.
func (e *Engine) receiveVectors(now clock.Reading, p *peer, s *Status) bool {
	for _, m := range e.upToCutoffs(s.Vector) {
		if !p.noteHeld(m.Origin, m.Seq, e.cfg.MaxOrigins) {
			return false
		}
		e.noteGapAt(now, p, m)
	}
	for _, m := range e.upToCutoffs(s.Applied) {
		if !p.noteApplied(m.Origin, m.Seq, e.cfg.MaxOrigins) {
			return false
		}
		e.noteGapAt(now, p, m)
	}
	if _, fresh := s.Vector.Find(e.own.origin); fresh || s.Tag != (lease.Tag{}) {
		e.recordAck(now, p, s.Tag)
	}
	if e.cfg.Sweep > 0 {
		p.prune(e.membership.Epoch())
	}
	return true
}

// measureRelay notes which fresh batches p has confirmed, and takes the round trip if s answers
// them.
func (e *Engine) measureRelay(now clock.Reading, p *peer, s *Status) {
	at, confirmed := p.confirmFresh(now.Mono)
	late := p.late
	if p.late && (confirmed || s.isAnswer() && len(p.fresh.batches) == 0) {
		p.late, e.status.neighborsStale = false, true
		e.watchRelay(p)
	}
	switch {
	case !s.isAnswer() || !p.far:
	case confirmed && !late: // else it may be the answer to something later
		p.measureRTT(now.Mono - at)
	case p.rtt == 0 && p.fullSentAt > 0 && now.Mono-p.fullSentAt < answerEvery*e.cfg.StatusInterval:
		p.measureRTT(now.Mono - p.fullSentAt)
	}
}

// compareHashes finds out whether all of p's statuses have arrived. If so, it takes in how complete
// p is. If not, it asks for a full one.
func (e *Engine) compareHashes(now clock.Reading, p *peer, s *Status) {
	if p.held.hash+HashStable(p.held.stable) == s.Hash {
		if s.Facts.Epoch <= e.progress.epoch { // else it may have removed this node and its origins
			p.held.complete = p.held.stable
		}
		p.held.knownUntil = now.Mono + maxLagAge
		p.held.ackedThrough = clock.Later(p.held.ackedThrough, s.AckedThrough(len(e.progress.Members())))
		e.confirmBoot(p, s)
		e.receiveReport(p, s)
		if e.clocks.table.Has(p.ID) {
			return
		}
		// The first status was lost: p's stream may have been up before the one to p.
	}
	if now.Mono >= p.requestAfter {
		p.due.requestFull = true
		e.scheduleStatus(p)
		p.requestAfter = now.Mono + 2*e.cfg.StatusInterval + e.rtt(p)
	}
}

// StatusReceived reports whether a member has sent a status since this node's start, of an epoch
// that is known here.
func (e *Engine) StatusReceived() bool { return e.status.received }

// noteGapAt notes that p has m, if this node lacks it.
func (e *Engine) noteGapAt(now clock.Reading, p *peer, m store.Dot) {
	if m.Origin != e.own.origin && m.Seq > e.appliedThrough(m.Origin) && !e.OriginRemoved(m.Origin) {
		e.noteGap(now, m.Origin, m.Seq, e.isUpstream(p, m.Origin.Node))
	}
}

// answerWriter tells p now and then, if this node is its relay, that the stream is whole. P also
// learns the round trip, and up to where this node holds what p wrote.
func (e *Engine) answerWriter(now clock.Reading, p *peer, s *Status) {
	if !s.Full && now.Mono < p.answerDue {
		return
	}
	e.scheduleStatus(p)
	for _, m := range p.held.vector.Of(p.ID) {
		p.due.received.Set(m.Origin, m.Seq)
	}
}

// answerMoved tells writers for which this node relays how far it holds their writes. An answer to
// their log batches may be lost, or the rows may come from others.
func (e *Engine) answerMoved() {
	for _, m := range e.status.moved {
		if p := e.peer(m.Origin.Node); p != nil && p.far && e.now.Mono < p.answerDue {
			p.due.received.Set(m.Origin, m.Seq)
			e.scheduleStatus(p)
		}
	}
}

// confirmFresh forgets the fresh batches that p has confirmed, and returns when the last of them
// was sent.
func (p *peer) confirmFresh(now time.Duration) (at time.Duration, any bool) {
	p.fresh.batches = slices.DeleteFunc(p.fresh.batches, func(s sent) bool {
		if p.appliedThrough(s.origin) < s.through {
			return false
		}
		p.fresh.bytes -= s.bytes
		at, any = s.at, true
		return true
	})
	if any {
		p.fresh.confirmedAt = now
	}
	return at, any
}

// collectStatus sends the statuses of this step. All that say the same are one message.
func (e *Engine) collectStatus() {
	if e.status.neighborsStale {
		e.chooseNeighbors()
	}
	if e.status.due {
		e.answerMoved()
		e.requestConfirmations()
		e.scheduleStatuses()
	}
	// What this node holds counts only with the tag of its leases, and an earlier status may be
	// lost.
	moved := len(e.status.moved)+len(e.status.movedBefore) > 0
	var last statusKind
	var made *Status
	for _, p := range e.status.queue {
		if p.due.full || p.due.regular {
			k := statusKind{requestFull: p.due.requestFull, full: p.due.full}
			if p.due.leaseNews || p.due.full || moved {
				k.tag = e.leases.tag(p.Region)
			}
			if p.due.full {
				k.receiverClosed = e.closedBy(p)
				if p.fullSentAt == 0 { // the first is answered at once
					p.fullSentAt = e.now.Mono
				}
			}
			if made == nil || k != last {
				last, made = k, e.makeStatus(k)
			}
			e.send(p, made)
		} else {
			e.send(p, e.answer(p))
			p.answerDue = e.now.Mono + (answerEvery-1)*e.cfg.StatusInterval
		}
		p.due = statusDue{}
	}
	e.status.queue = e.status.queue[:0]
	if e.status.due {
		e.status.due, e.status.moved, e.status.movedBefore = false, nil, e.status.moved
	}
}

// scheduleStatus sends p a status at the end of the step, with what is noted in p.due.
func (e *Engine) scheduleStatus(p *peer) {
	if !p.due.queued {
		p.due.queued = true
		e.status.queue = append(e.status.queue, p)
	}
}

// scheduleStatuses sends a status to the neighbors in turn. The others get one if they are to be
// asked, or if their log batches brought too little for an answer at once.
func (e *Engine) scheduleStatuses() {
	e.status.round++
	for i, p := range e.status.neighbors {
		if p.due.regular = e.inTurn(i); p.due.regular {
			e.scheduleStatus(p)
		}
	}
	if !e.status.othersDue {
		return
	}
	e.status.othersDue = false
	for _, p := range e.peers.all {
		if p.due.requestFull || p.due.unconfirmed > 0 {
			e.scheduleStatus(p)
		}
	}
}

// requestFullStatus asks p for its whole version vector when the next status is due.
func (e *Engine) requestFullStatus(p *peer) { p.due.requestFull, e.status.othersDue = true, true }

// answer returns up to where this node holds what p sent. The first answer also has this machine's
// clock, because p may wait for that and hear nothing else.
func (e *Engine) answer(p *peer) *Status {
	s := &Status{RequestFull: p.due.requestFull, Facts: e.facts(), Tag: e.leases.tag(p.Region)}
	if p.answerDue == 0 {
		s.Wall = e.now.Wall
	}
	for _, m := range p.due.received {
		if seq := e.replica.VersionVector().At(m.Origin); seq > 0 {
			s.Vector.Set(m.Origin, seq)
		}
		if seq := e.applied.pastVector().At(m.Origin); seq > 0 {
			s.Applied.Set(m.Origin, seq)
		}
	}
	return s
}

// stableEvery is in one of how many statuses a node speaks of the next stable timestamp, and of the
// present one unless that has just advanced. It is odd, like wallEvery, so that each neighbor has
// its share.
const stableEvery = 15

// A statusKind has all in which the statuses of one step differ.
type statusKind struct {
	requestFull, full bool
	tag               lease.Tag
	receiverClosed    clock.Timestamp
}

func (e *Engine) makeStatus(k statusKind) *Status {
	vector := e.replica.VersionVector()
	if k.full {
		vector = vector.Clone()
	} else {
		vector = e.recentlyMoved(vector)
	}
	s := &Status{Vector: vector, Full: k.full, Applied: e.applied.pastVector().Clone(), Hash: e.status.hash + HashStable(e.Stable()), RequestFull: k.requestFull, Facts: e.facts(), Progress: e.progress.Report(), StableVotes: e.progress.Votes(), Tag: k.tag, ReceiverClosed: k.receiverClosed, Wall: e.now.Wall}
	if e.status.round%stableEvery != 0 && !k.full {
		s.StableVotes = nil
		if e.status.round > e.status.stableRound+2 {
			s.Facts.Stable = clock.Timestamp{}
		}
	}
	if e.status.round%wallEvery != 0 && !k.full {
		s.Wall = 0
	}
	return s
}

// recentlyMoved returns the dots of vector that moved since before the last status. Half of the
// neighbors did not get that one, and others may have lost it.
func (e *Engine) recentlyMoved(vector store.VersionVector) store.VersionVector {
	moved := e.status.moved.Clone()
	for _, m := range e.status.movedBefore {
		moved.Reset(m.Origin, vector.At(m.Origin))
	}
	return moved
}

func (e *Engine) facts() Facts {
	return Facts{Resolved: e.Resolved(), Stable: e.Stable(), Epoch: e.membership.Epoch().Number, NeedsSnapshot: e.NeedsSnapshot(), Stopped: e.hasStopped()}
}
