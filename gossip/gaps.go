package gossip

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// gaps tracks the rows that a peer has and this node lacks, and pulls them from the nearest peer.
type gaps struct {
	cfg      *Config
	out      *outbox
	peers    *peerSet
	routes   *routes
	router   router
	own      *ownWrites
	applied  *appliedRows
	coverage *coverage
	credits  *credits

	list       []gap                  // sorted by origin
	progressAt perPeer[time.Duration] // when a pull from the peer last delivered rows in order
}

// A gap is the missing rows of one origin. All times are values of Reading.Mono.
type gap struct {
	origin      store.Origin
	target      uint64        // the last missing row
	source      store.NodeID  // the peer that the rows are being pulled from, if any
	due         time.Duration // when to send the pull or, if there is a source, when it times out
	pausedUntil time.Duration // no pull is sent before this time; see Pause
	clockAhead  bool          // the next row is further in the future than clock skew can explain
	// leaveToRelay delays a pull from another region by one timeout. The region's relay pulls the rows
	// and forwards them in that time, so that they cross the WAN only once.
	leaveToRelay bool
}

// maxPause is the longest pause of an origin or a snapshot. It is short because the local clock may be
// corrected at any time.
const maxPause = time.Second

// Has reports whether rows of origin are known to be missing.
func (g *gaps) Has(origin store.Origin) bool { return g.of(origin) != nil }

// Source returns the peer that origin is being pulled from, or the empty ID.
func (g *gaps) Source(origin store.Origin) store.NodeID {
	if gap := g.of(origin); gap != nil {
		return gap.source
	}
	return ""
}

// BlockedByClock reports whether the next row of origin cannot be applied because its timestamp comes
// from a wrong clock.
func (g *gaps) BlockedByClock(origin store.Origin) bool {
	gap := g.of(origin)
	return gap != nil && gap.clockAhead
}

// NotePeerHas records a gap if p has the write dot and this node does not. If p is the node that
// normally pushes that origin's rows to this node, the rows must have been lost and are pulled at once.
// Otherwise they may still be in flight.
func (g *gaps) NotePeerHas(now clock.Reading, p *peer, dot store.Dot) {
	if dot.Origin != g.own.Origin() && dot.Seq > g.applied.Through(dot.Origin) && !g.coverage.OriginRemoved(dot.Origin) {
		g.note(now, dot.Origin, dot.Seq, g.isUpstream(p, dot.Origin.Node))
	}
}

// isUpstream reports whether p is the peer that sends this node the new rows of writer.
func (g *gaps) isUpstream(p *peer, writer store.NodeID) bool {
	w := g.peers.Get(writer)
	if w != nil && w.far {
		return p.ID == g.router.Upstream(writer)
	}
	return p == w
}

// NoteLost records that the rows of origin up to target will not arrive unless they are pulled.
func (g *gaps) NoteLost(now clock.Reading, origin store.Origin, target uint64) {
	g.note(now, origin, target, true)
}

// NoteRowsBefore records that the rows before batch are missing. They are lost, unless batch is an
// OutOfOrderBatch, which may have overtaken them.
func (g *gaps) NoteRowsBefore(now clock.Reading, batch *LogBatch) {
	g.note(now, batch.Origin, batch.From, batch.Kind != OutOfOrderBatch)
}

// note records that rows of origin up to target are missing. Lost rows are pulled immediately, and
// others after Config.Grace.
func (g *gaps) note(now clock.Reading, origin store.Origin, target uint64, lost bool) {
	due := now.Mono
	if !lost {
		due += g.cfg.Grace
	}
	i, found := g.find(origin)
	if !found {
		g.list = slices.Insert(g.list, i, gap{origin: origin, target: target, due: due, leaveToRelay: !lost && g.routes.RelayedByOther(origin)})
		return
	}
	gap := &g.list[i]
	gap.leaveToRelay = gap.leaveToRelay && !lost
	switch {
	case gap.source != "":
		// The pull in flight keeps its target, which is what the source had when it was asked.
	case gap.target <= g.applied.Through(origin):
		gap.target, gap.due = target, due
	default:
		gap.due = max(min(gap.due, due), gap.pausedUntil)
	}
}

// NoteBatch records the progress of a pull, if p is the source of the batch's origin.
func (g *gaps) NoteBatch(now clock.Reading, p *peer, batch *LogBatch, inOrder bool) {
	gap := g.of(batch.Origin)
	if gap == nil || gap.source != p.ID {
		return
	}
	gap.target = max(gap.target, batch.Through())
	if inOrder {
		*g.progressAt.of(p) = now.Mono
		if batch.Kind == PulledBatch {
			g.credits.NoteResponse(now, p)
		}
	}
}

// Postpone restarts the grace period of origin, because its rows are arriving in order without a pull
// and the rest are probably in flight.
func (g *gaps) Postpone(now clock.Reading, origin store.Origin) {
	if gap := g.of(origin); gap != nil && gap.source == "" {
		gap.due, gap.leaveToRelay = max(gap.due, now.Mono+g.cfg.Grace), g.routes.RelayedByOther(origin)
	}
}

// Pause schedules the unapplied rest of batch to be pulled again after pause, or after maxPause if that
// is shorter. clockAhead says that the cause is a timestamp from a wrong clock; BlockedByClock returns
// it.
func (g *gaps) Pause(now clock.Reading, batch *LogBatch, pause time.Duration, clockAhead bool) {
	until := now.Mono + min(pause, maxPause)
	i, found := g.find(batch.Origin)
	if !found {
		g.list = slices.Insert(g.list, i, gap{})
	}
	g.list[i] = gap{origin: batch.Origin, target: batch.Through(), due: until, pausedUntil: until, clockAhead: clockAhead}
}

// CancelPull makes the gap of origin due immediately if it is being pulled from source.
func (g *gaps) CancelPull(now clock.Reading, origin store.Origin, source store.NodeID) {
	if gap := g.of(origin); gap != nil && gap.source == source {
		gap.source, gap.due = "", now.Mono
	}
}

// RemovePeer cancels all pulls from a peer whose connection broke.
func (g *gaps) RemovePeer(now clock.Reading, p *peer) {
	delete(g.progressAt, p)
	for _, gap := range g.list {
		g.CancelPull(now, gap.origin, p.ID)
	}
}

// RemoveOrigin drops the gap of origin.
func (g *gaps) RemoveOrigin(origin store.Origin) {
	g.RemoveOrigins(func(other store.Origin) bool { return other == origin })
}

// RemoveOrigins drops the gaps of the origins that match.
func (g *gaps) RemoveOrigins(match func(store.Origin) bool) {
	g.list = slices.DeleteFunc(g.list, func(gap gap) bool { return match(gap.origin) })
}

// Clear drops all gaps.
func (g *gaps) Clear() { g.list = nil }

// Tick drops the gaps that have been filled and pulls those that are due, with one Pull for each source.
func (g *gaps) Tick(now clock.Reading, mode mode) {
	if mode.needsSnapshot {
		g.Clear()
	}
	if !mode.pullsGaps() {
		return
	}
	var pulls perPeer[store.VersionVector]
	kept := g.list[:0]
	for _, gap := range g.list {
		if g.tickGap(now, &gap, &pulls) {
			kept = append(kept, gap)
		}
	}
	g.list = kept
	if len(pulls) == 0 {
		return
	}
	for _, p := range pulls.peers() {
		from := *pulls[p]
		g.out.Send(p.ID, &Pull{From: from, Credit: g.credits.Begin(now, p)})
		g.out.Observe(PullSent{To: p.ID, Origins: len(from)})
	}
}

// tickGap adds a gap to pulls if it is due, and reports whether to keep the gap.
func (g *gaps) tickGap(now clock.Reading, missing *gap, pulls *perPeer[store.VersionVector]) (keep bool) {
	origin := missing.origin
	applied := g.applied.Through(origin)
	if applied >= missing.target {
		// Any rows beyond the old target get a grace period of their own.
		*missing = gap{origin: origin, target: g.peers.MaxApplied(origin), due: now.Mono + g.cfg.Grace, leaveToRelay: g.routes.RelayedByOther(origin)}
		if missing.target <= applied {
			return false
		}
	}
	if g.deadline(missing) > now.Mono {
		return true
	}
	if missing.source != "" {
		g.out.Observe(PullTimedOut{To: missing.source, Origin: origin})
	}
	p := g.nearestSource(origin, applied, missing.source)
	if p == nil {
		return false // the peer that had the rows is gone, and reports them again when it returns
	}
	missing.due = now.Mono + g.credits.Timeout(p)
	if missing.leaveToRelay && p.far {
		missing.leaveToRelay = false
		return true
	}
	missing.source, missing.target = p.ID, min(missing.target, p.AppliedThrough(origin))
	from := pulls.of(p)
	*from = append(*from, store.Dot{Origin: origin, Seq: applied})
	return true
}

// NextTick returns when Tick next has work to do.
func (g *gaps) NextTick(mode mode) time.Duration {
	next := never
	if mode.pullsGaps() {
		for i := range g.list {
			next = min(next, g.deadline(&g.list[i]))
		}
	}
	return next
}

// deadline returns when a gap needs attention. The deadline of a pull is extended while any pull from
// the same peer makes progress.
func (g *gaps) deadline(gap *gap) time.Duration {
	if p := g.peers.Get(gap.source); p != nil && gap.source != "" {
		return max(gap.due, *g.progressAt.of(p)+g.credits.Timeout(p))
	}
	return gap.due
}

// nearestSource returns the nearest peer that can send the row of origin after applied, or nil.
func (g *gaps) nearestSource(origin store.Origin, applied uint64, failed store.NodeID) *peer {
	sources := peersWhere(g.peers.WithHoldings(), func(p *peer) bool {
		return p.AppliedThrough(origin) > applied && !p.needsSnapshot && p.holdings.truncated.At(origin) <= applied
	})
	return g.peers.Nearest(sources, origin, failed)
}

func (g *gaps) find(origin store.Origin) (int, bool) {
	return slices.BinarySearchFunc(g.list, origin, func(gap gap, origin store.Origin) int { return gap.origin.Compare(origin) })
}

func (g *gaps) of(origin store.Origin) *gap {
	if i, found := g.find(origin); found {
		return &g.list[i]
	}
	return nil
}
