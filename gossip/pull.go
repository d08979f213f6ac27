package gossip

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A gap is an origin of which this node lacks rows that a peer has.
type gap struct {
	origin      store.Origin
	target      uint64        // a peer has it up to here
	due         time.Duration // Reading.Mono: when to pull, or to give the pull up
	pausedUntil time.Duration // not before this, because the next timestamp is ahead of this machine's clock …
	clockAhead  bool          // … by more than two correct clocks differ
	source      store.NodeID  // the peer that it is pulled from, empty if there is none yet
	// leaveToRelay leaves rows that only other regions have to this region's relay, which forwards
	// them. So they are fetched from another region once.
	leaveToRelay bool
}

// receiveLogBatch applies the writes of a peer. A batch above a gap is applied too, but the version
// vector waits until sendPulls has fetched the gap.
func (e *Engine) receiveLogBatch(now clock.Reading, from store.NodeID, f *LogBatch) {
	if e.readOnly {
		return
	}
	if reason := e.rejectReason(f); reason != "" {
		e.replica.Observe(MessageRefused{From: from, Why: reason})
		return
	}
	if e.NeedsSnapshot() {
		return // it comes again after the snapshot
	}
	applied := e.appliedThrough(f.Origin)
	inOrder := f.From <= applied
	if p := e.peer(from); p != nil && f.Kind != OutOfOrderBatch {
		if !p.noteApplied(f.Origin, f.Through(), e.cfg.MaxOrigins) {
			e.replica.Observe(MessageRefused{From: from, Why: "log batch of one origin more than the bound"})
			return
		}
		e.noteBatch(now, p, f, inOrder)
		if p.far {
			e.forwardFrom(p, f, applied)
		}
	}
	if f.Origin == e.own.origin && f.Through() > applied {
		e.replica.Observe(MessageRefused{From: from, Why: "log batch of this node's own stream past its last write"})
		return
	}
	if e.OriginRemoved(f.Origin) {
		e.replica.Observe(LateStreamDropped{From: from, Origin: f.Origin})
		return
	}
	if f.Through() <= applied {
		e.replica.Observe(BatchRepeated{From: from, Origin: f.Origin})
		return
	}
	if e.downloadsFull() && slices.ContainsFunc(f.Entries, func(en *store.Entry) bool { return en.Manifest != nil }) {
		if e.downloadsStalled(now) {
			e.discardIncomplete() // what superseded them may be in f
		}
		e.pause(now, f, fullPause)
		return
	}
	if !inOrder && e.rowsBelowStable(f) > 0 {
		// They cannot be trimmed above a gap, and come again in order.
		e.noteGap(now, f.Origin, f.From, true)
		return
	}
	via := e.via(from, f, applied)
	result := e.replica.Apply(now, f, via)
	e.trimBelowStable(f)
	e.awaitValues(now, f, result, via)
	through, pause := result.Through, result.Pause
	if through > f.From {
		e.replica.Observe(BatchApplied{From: from, Origin: f.Origin, Rows: int(through - f.From), OutOfOrder: !inOrder})
	}
	if pause > 0 {
		e.replica.Observe(OriginPaused{Origin: f.Origin, For: pause})
		e.pause(now, f, pause)
		next := f.Entries[f.Rows[through-f.From].Entry]
		e.gapOf(f.Origin).clockAhead = e.replica.IsTooFarAhead(next.Version.Timestamp)
	}
	if !inOrder {
		e.applied.addOutOfOrder(f.Origin, span{from: f.From, through: through}, e.cfg.MaxOrigins)
		if through == f.Through() {
			e.forwardOutOfOrder(from, f)
		}
		e.replica.Observe(GapFound{Origin: f.Origin, Applied: applied, From: f.From})
		e.noteGap(now, f.Origin, f.From, f.Kind != OutOfOrderBatch)
		return
	}
	if l := e.gapOf(f.Origin); l != nil && l.source == "" && pause == 0 {
		// The rest is under way.
		l.due, l.leaveToRelay = max(l.due, now.Mono+e.cfg.Grace), e.relayWillFetch(f.Origin)
	}
	e.advanceApplied(f.Origin, through)
}

// noteBatch counts what p sent: credit to renew, bytes to confirm, and whether a pull gets on.
func (e *Engine) noteBatch(now clock.Reading, p *peer, f *LogBatch, inOrder bool) {
	size := f.Size()
	p.due.unconfirmed += size
	e.status.othersDue = true
	p.due.received.Set(f.Origin, f.Through())
	if p.due.unconfirmed >= e.cfg.FreshWindow/2 {
		e.scheduleStatus(p)
	}
	if f.Kind == PulledBatch {
		e.renewCredit(now, p, size)
	}
	l := e.gapOf(f.Origin)
	if l == nil || l.source != p.ID {
		return
	}
	l.target = max(l.target, f.Through())
	if inOrder {
		p.pull.progressAt = now.Mono
		if f.Kind == PulledBatch {
			p.measurePull(now)
		}
	}
}

// noteGap notes that this node lacks origin up to target. Rows that were lost are pulled at once,
// others may be under way.
func (e *Engine) noteGap(now clock.Reading, origin store.Origin, target uint64, lost bool) {
	due := now.Mono
	if !lost {
		due += e.cfg.Grace
	}
	i, known := e.findGap(origin)
	if !known {
		e.gaps = slices.Insert(e.gaps, i, gap{origin: origin, target: target, due: due, leaveToRelay: !lost && e.relayWillFetch(origin)})
		return
	}
	l := &e.gaps[i]
	l.leaveToRelay = l.leaveToRelay && !lost
	switch {
	case l.source != "":
		// The pull under way ends where its source was when it was asked.
	case l.target <= e.appliedThrough(origin):
		l.target, l.due = target, due
	default:
		l.due = max(min(l.due, due), l.pausedUntil)
	}
}

// maxPause is the longest pause of a stream. After it this machine's clock may be right again.
const maxPause = time.Second

// pause makes the rest of f wait until its timestamps are within the maximum skew.
func (e *Engine) pause(now clock.Reading, f *LogBatch, pause time.Duration) {
	pause = min(pause, maxPause)
	i, known := e.findGap(f.Origin)
	if !known {
		e.gaps = slices.Insert(e.gaps, i, gap{origin: f.Origin})
	}
	e.gaps[i] = gap{origin: f.Origin, target: f.Through(), due: now.Mono + pause, pausedUntil: now.Mono + pause}
}

// tickGaps drops the gaps that are filled, and pulls what is due.
func (e *Engine) tickGaps(now clock.Reading) {
	if e.NeedsSnapshot() {
		e.gaps = nil
		return
	}
	if e.readOnly || !e.isMember() {
		return
	}
	kept := e.gaps[:0]
	asked := false
	for _, l := range e.gaps {
		applied := e.appliedThrough(l.origin)
		if applied >= l.target {
			// Rows past the target have a grace of their own.
			l = gap{origin: l.origin, target: e.mostHeld(l.origin), due: now.Mono + e.cfg.Grace, leaveToRelay: e.relayWillFetch(l.origin)}
			if l.target <= applied {
				continue
			}
		}
		if e.gapDeadline(&l) > now.Mono {
			kept = append(kept, l)
			continue
		}
		if l.source != "" {
			e.replica.Observe(PullTimedOut{To: l.source, Origin: l.origin})
		}
		p := e.nearestSource(l.origin, applied, l.source)
		if p == nil {
			continue // the peer that had it is gone, and will say so when it is back
		}
		if l.leaveToRelay && p.far {
			l.leaveToRelay, l.due = false, now.Mono+e.pullTimeout(p)
			kept = append(kept, l)
			continue
		}
		p.pull.next, asked = append(p.pull.next, store.Dot{Origin: l.origin, Seq: applied}), true
		l.source, l.target, l.due = p.ID, min(l.target, p.appliedThrough(l.origin)), now.Mono+e.pullTimeout(p)
		kept = append(kept, l)
	}
	e.gaps = kept
	if asked {
		e.sendPulls(now)
	}
}

func (e *Engine) sendPulls(now clock.Reading) {
	for _, p := range e.peers.all {
		if len(p.pull.next) > 0 {
			e.send(p, &Pull{From: p.pull.next, Credit: p.pull.meter.begin(e.cfg.Credit)})
			e.replica.Observe(PullSent{To: p.ID, Origins: len(p.pull.next)})
			p.pull.next, p.pull.sentAt = nil, now.Mono
		}
	}
}

// gapDeadline returns when there is work to do for l. A pull has time as long as anything that is
// pulled from its source gets on.
func (e *Engine) gapDeadline(l *gap) time.Duration {
	if p := e.peer(l.source); p != nil && l.source != "" {
		return max(l.due, p.pull.progressAt+e.pullTimeout(p))
	}
	return l.due
}

// pullTimeout returns how long a pull from p may bring nothing.
func (e *Engine) pullTimeout(p *peer) time.Duration {
	return e.rtt(p)*3/2 + e.cfg.PullTimeout
}

// nearestSource returns the nearest peer that has rows of origin past applied, nil if there is none.
func (e *Engine) nearestSource(origin store.Origin, applied uint64, failed store.NodeID) *peer {
	return e.nearest(origin, failed, func(p *peer) bool {
		return p.appliedThrough(origin) > applied && !p.needsSnapshot && p.held.truncated.At(origin) <= applied
	})
}

// nearest returns the peer with the shortest round trip that has what is needed, nil if there is
// none. The one that has just failed comes last.
func (e *Engine) nearest(origin store.Origin, failed store.NodeID, has func(*peer) bool) *peer {
	var best *peer
	for _, p := range e.peers.all {
		if has(p) && (best == nil || e.nearer(p, best, origin, failed)) {
			best = p
		}
	}
	return best
}

func (e *Engine) nearer(p, q *peer, origin store.Origin, failed store.NodeID) bool {
	if (p.ID == failed) != (q.ID == failed) {
		return q.ID == failed
	}
	if a, b := e.rtt(p), e.rtt(q); a != b {
		return a < b
	}
	// Equally near ones share the load.
	o := hashOrigin(origin)
	return e.rand("source", hashText(string(p.ID)), o) < e.rand("source", hashText(string(q.ID)), o)
}

// mostHeld returns the greatest number of origin that a peer has.
func (e *Engine) mostHeld(origin store.Origin) uint64 {
	var most uint64
	for _, p := range e.peers.all {
		most = max(most, p.appliedThrough(origin))
	}
	return most
}

// releaseGaps makes the pulls due at once whose source's stream broke.
func (e *Engine) releaseGaps(now clock.Reading, id store.NodeID) {
	for i := range e.gaps {
		if e.gaps[i].source == id {
			e.gaps[i].source, e.gaps[i].due = "", now.Mono
		}
	}
}

func (e *Engine) findGap(origin store.Origin) (int, bool) {
	return slices.BinarySearchFunc(e.gaps, origin, func(l gap, o store.Origin) int { return l.origin.Compare(o) })
}

func (e *Engine) gapOf(origin store.Origin) *gap {
	if i, ok := e.findGap(origin); ok {
		return &e.gaps[i]
	}
	return nil
}
