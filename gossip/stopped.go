package gossip

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// stops are those of members whose timestamps have run far ahead of the cluster's clocks.
type stops struct {
	self  bool          // see SetStopped
	since time.Duration // Reading.Mono since which other members have stopped, 0 if none has
}

// SetStopped tells the engine whether its node has stopped, because its timestamps ran far ahead of
// the cluster's clocks; see ../node/stop.go. A stopped node votes, and sends what it holds. It
// closes no timestamp. The others remove it.
func (e *Engine) SetStopped(stopped bool) { e.stops.self = stopped }

func (e *Engine) hasStopped() bool { return e.stops.self }

// MajorityStopped reports whether a majority of the members has stopped and all others are silent.
// Then none removes another: they go on once their lead has passed.
func (e *Engine) MajorityStopped() bool {
	stopped := 0
	for _, m := range e.progress.Members() {
		switch p := e.peer(m.Node); {
		case m.Node == e.self.ID && e.stops.self, p != nil && p.stopped:
			stopped++
		case m.Node == e.self.ID, p != nil:
			return false
		}
	}
	return stopped > len(e.progress.Members())/2
}

// Stopped implements membership.Owner. It returns nothing before all members have been up for a
// while and their clocks agree: a member that stopped because its clock was behind goes on by
// itself.
func (o owner) Stopped(unwanted []store.NodeID) []store.NodeID {
	e := o.e
	stopped := e.stoppedMembers(unwanted)
	if len(stopped) == 0 {
		e.stops.since = 0
		return nil
	}
	if e.stops.since == 0 {
		e.stops.since = e.now.Mono
	}
	for _, p := range e.peers.all {
		e.requestFullStatus(p) // others may have stopped too, and not every peer hears of it
	}
	if e.now.Mono-e.stops.since < e.cfg.Membership.Silence {
		return nil
	}
	return stopped
}

// stoppedMembers returns nothing unless all members but the unwanted ones are up, with right clocks.
func (e *Engine) stoppedMembers(unwanted []store.NodeID) []store.NodeID {
	if !slices.ContainsFunc(e.peers.all, func(p *peer) bool { return p.stopped }) {
		return nil // the usual case needs no clock of any peer
	}
	var stopped []store.NodeID
	for _, m := range e.progress.Members() {
		switch p := e.peer(m.Node); {
		case m.Node == e.self.ID:
		case e.stops.self || p == nil || !(owner{e}).ClocksAgree(m.Node):
			if !slices.Contains(unwanted, m.Node) {
				return nil
			}
		case p.stopped: // also an unwanted one, because a stopped grantor cannot consent to its removal
			stopped = append(stopped, m.Node)
		}
	}
	return stopped
}

// holdsAllOf reports whether this node holds all that the stopped member id holds, up to the first
// write of each origin with a timestamp from far ahead. A member that needs a snapshot sends nothing,
// so no node waits for it. Its writes go into its backup file.
func (e *Engine) holdsAllOf(id store.NodeID) bool {
	p := e.peer(id)
	return p == nil || !p.stopped || p.needsSnapshot || !slices.ContainsFunc(p.held.vector, func(m store.Dot) bool {
		l := e.gapOf(m.Origin)
		return !e.Holds(m.Origin, m.Seq) && (l == nil || !l.clockAhead)
	})
}

// withoutFutureClaims returns s without timestamps that are ahead of this machine's clock. What a
// wrong clock closed says nothing.
func (e *Engine) withoutFutureClaims(s *Status) *Status {
	latest := clock.Later(s.Facts.Resolved, s.Facts.Stable)
	if s.Progress != nil {
		latest = clock.Later(latest, s.Progress.Closed)
	}
	if s.StableVotes != nil {
		latest = clock.Later(latest, s.StableVotes.At)
	}
	if !e.replica.IsTooFarAhead(latest) {
		return s
	}
	believed := *s
	believed.Facts.Resolved, believed.Facts.Stable = clock.Timestamp{}, clock.Timestamp{}
	believed.Progress, believed.StableVotes = nil, nil
	return &believed
}
