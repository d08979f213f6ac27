package gossip

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/store"
)

// leases are this node's parts in the lease groups of package lease: in that of its own region, and
// in those of other regions that have it as a tiebreaker. No other file uses its fields.
type leases struct {
	groups     []*leaseGroup // sorted by region
	epoch      uint64        // which gave the groups
	saved      []LeaseState  // of these and of former groups
	tiebreaker store.NodeID  // the grantor from another region in this node's group, empty for none
	// deferredUntil is the Reading.Mono until which peers may reject this node; see Deferred.
	deferredUntil time.Duration
}

// A LeaseState is what must survive a restart of a node's part in one group.
type LeaseState struct {
	Region    string
	HardState lease.HardState
}

type leaseGroup struct {
	region  string
	group   *lease.Group
	sentTag lease.Tag // of the last status to each node of the region
}

func (l *leases) find(region string) (int, bool) {
	return slices.BinarySearchFunc(l.groups, region, func(g *leaseGroup, region string) int { return cmp.Compare(g.region, region) })
}

// in returns this node's part in the group of a region, nil if it has none.
func (l *leases) in(region string) *leaseGroup {
	if i, found := l.find(region); found {
		return l.groups[i]
	}
	return nil
}

func (l *leases) hardState(region string) lease.HardState {
	for _, s := range l.saved {
		if s.Region == region {
			return s.HardState
		}
	}
	return lease.HardState{}
}

func (l *leases) setReadOnly(readOnly bool) {
	for _, g := range l.groups {
		g.group.SetReadOnly(readOnly)
	}
}

// tag returns what goes with a status to a node of region.
func (l *leases) tag(region string) lease.Tag {
	if g := l.in(region); g != nil {
		return g.sentTag
	}
	return lease.Tag{}
}

// SaveLeases returns what has to be durable before Collect, if it changed since the last call. The
// caller owns it.
func (e *Engine) SaveLeases() ([]LeaseState, bool) {
	l, changed := &e.leases, false
	for _, g := range l.groups {
		hardState, dirty := g.group.Save()
		if !dirty {
			continue
		}
		changed = true
		i := slices.IndexFunc(l.saved, func(s LeaseState) bool { return s.Region == g.region })
		if i < 0 {
			i = len(l.saved)
			l.saved = append(l.saved, LeaseState{Region: g.region})
		}
		l.saved[i].HardState = hardState
	}
	if !changed {
		return nil, false
	}
	return slices.Clone(l.saved), true
}

// tickLeases follows the epoch, and asks for leases.
func (e *Engine) tickLeases(now clock.Reading) {
	e.updateLeaseGroups(now)
	for _, g := range e.requestingGroups() {
		e.pauseGrants(now, g)
		g.group.Tick(now)
	}
}

// nextLease returns when tickLeases has work to do, or limit if that is earlier.
func (e *Engine) nextLease(limit time.Duration) time.Duration {
	for _, g := range e.requestingGroups() {
		limit = min(limit, g.group.NextTick())
	}
	return limit
}

func (e *Engine) updateLeaseGroups(now clock.Reading) {
	l, epoch := &e.leases, e.membership.Epoch()
	if epoch.Number == l.epoch {
		return
	}
	l.epoch = epoch.Number
	for _, r := range epoch.GrantorSets {
		i, found := l.find(r.Region)
		if !found && (r.Region == e.self.Region || slices.Contains(r.Grantors, e.self.ID)) {
			g := &leaseGroup{region: r.Region, group: lease.New(e.self.ID, e.cfg.Lease, l.hardState(r.Region), now, e.rand)}
			g.group.SetReadOnly(e.readOnly)
			l.groups = slices.Insert(l.groups, i, g)
			if r.Region == e.self.Region && e.own.last > 0 {
				e.recordWrite(now, e.own.last) // it was accepted in the step that admitted this node
			}
		}
	}
	for _, g := range l.groups { // also those in which this node has no part any more
		set := epoch.GrantorSet(g.region)
		g.group.Configure(set.Epoch, epoch.Nodes(g.region), set.Grantors)
	}
	for _, p := range e.peers.all {
		e.recordAck(now, p, lease.Tag{}) // a new node of the group may have said before how far it is
	}
	l.tiebreaker, e.own.awaited.confirmed = "", false
	for _, id := range epoch.GrantorSet(e.self.Region).Grantors {
		if m, _ := epoch.Member(id); m.Region != e.self.Region {
			l.tiebreaker = id
		}
	}
}

// requestingGroups returns the groups in which this node asks for leases. It grants leases in all.
// There are none while this node lacks what others may have acknowledged:
//
//   - it needs a snapshot;
//   - or it is the first in a region that others have left, and is not complete up to its
//     admission.
func (e *Engine) requestingGroups() []*leaseGroup {
	if e.NeedsSnapshot() {
		return nil
	}
	if e.isMember() {
		if since := e.progress.Members()[e.progress.Self()].Since; e.AckedThrough().Compare(since) < 0 && e.lacksOlderGrantor(since) {
			return nil
		}
	}
	return e.leases.groups
}

// lacksOlderGrantor reports whether no grantor of this node's region was a member before since.
// Then none can name what the region acknowledged until then. It matters only if a member was ever
// removed.
func (e *Engine) lacksOlderGrantor(since clock.Timestamp) bool {
	epoch := e.membership.Epoch()
	return len(epoch.Removed) > 0 && !slices.ContainsFunc(epoch.GrantorSet(e.self.Region).Grantors, func(id store.NodeID) bool {
		m, member := epoch.Member(id)
		return member && m.Since.Compare(since) < 0
	})
}

// Lease returns how long this node may answer `region`, as of the last Collect. A removed node may
// have restarted on an old disk and will never hear of that, so it has none.
func (e *Engine) Lease() lease.Lease {
	if g := e.leases.in(e.self.Region); g != nil && !e.NeedsSnapshot() && (e.isMember() || !e.boots.check.Pending()) {
		return g.group.Lease()
	}
	return lease.Lease{}
}

// Confirmed returns up to which of this node's writes, under its present origin, the region holds
// all, as of the last Collect. These are acknowledged `region`.
func (e *Engine) Confirmed() store.Dot {
	if g := e.leases.in(e.self.Region); g != nil {
		return g.group.Confirmed()
	}
	return store.Dot{}
}

func (e *Engine) receiveLease(now clock.Reading, from store.NodeID, m *LeaseMessage) {
	if g := e.leases.in(m.Region); g != nil {
		e.pauseGrants(now, g)
		g.group.Receive(now, from, &m.Message)
	}
}

// Deferred tells the engine that a peer rejects this node for now. The node may run on a copy of
// another node's disk, and does not know what that one acknowledges. So it grants nothing for a
// while.
func (e *Engine) Deferred(now clock.Reading) {
	e.leases.deferredUntil = now.Mono + e.cfg.Membership.Silence
}

// pauseGrants keeps this node from granting leases in g while
//
//   - it has stopped, or peers reject it;
//   - others may take it for silent;
//   - it lacks what was acknowledged by the grantors whose place it took.
func (e *Engine) pauseGrants(now clock.Reading, g *leaseGroup) {
	through := e.membership.Epoch().GrantorSet(g.region).MinResolved
	g.group.PauseGrants(e.hasStopped() || now.Mono < e.leases.deferredUntil || !e.membership.HasQuorum(now) || clock.Later(e.Resolved(), e.progress.saved.Resolved).Compare(through) < 0)
}

func (e *Engine) recordWrite(now clock.Reading, seq uint64) {
	if g := e.leases.in(e.self.Region); g != nil {
		g.group.RecordWrite(now, store.Dot{Origin: e.own.origin, Seq: seq})
	}
}

// recordAck takes in up to where p holds this node's own writes.
func (e *Engine) recordAck(now clock.Reading, p *peer, tag lease.Tag) {
	if g := e.leases.in(e.self.Region); g != nil {
		g.group.RecordAck(now, p.ID, store.Dot{Origin: e.own.origin, Seq: p.held.vector.At(e.own.origin)}, tag)
	}
}

// scheduleAck sends a status at once to the writer of origin, of which this node now holds the
// writes up to seq, if a write of the writer's region may wait for that.
func (e *Engine) scheduleAck(origin store.Origin, seq uint64) {
	if p := e.peer(origin.Node); p != nil && e.leases.in(p.Region) != nil {
		e.scheduleStatus(p)
		p.due.received.Set(origin, seq)
	}
}

// collectLeases sends the messages of the groups, whose hard states are durable now. A node that
// waits for a grant of this one gets a status at once.
func (e *Engine) collectLeases() {
	for _, g := range e.leases.groups {
		for _, env := range g.group.Collect(e.replica.VersionVector(), e.holdsAll) {
			e.out = append(e.out, Envelope{To: env.To, Message: &LeaseMessage{Region: g.region, Message: env.Message}})
		}
		tag := g.group.Tag()
		if tag == g.sentTag {
			continue
		}
		g.sentTag = tag
		if r := e.regionOf(g.region); r != nil {
			for _, p := range r.peers {
				p.due.leaseNews = true
				e.scheduleStatus(p)
			}
		}
	}
}

// Tiebreaker implements membership.Owner. It returns the peer of another region with the shortest
// measured round trip. The present tiebreaker stays unless a peer is at half its distance: while it
// is replaced, the region's writes wait for one of the two.
func (o owner) Tiebreaker() store.NodeID {
	var nearest *peer
	for _, p := range o.e.peers.all {
		if p.far && p.rtt > 0 && (nearest == nil || p.rtt < nearest.rtt) {
			nearest = p
		}
	}
	present := o.e.leases.tiebreaker
	if nearest != nil && (present == "" || nearest.rtt <= o.e.measuredRTT(present)/2) {
		return nearest.ID
	}
	return present
}

// ownTiebreaker returns the tiebreaker of this node's region, empty if there is none.
func (e *Engine) ownTiebreaker() store.NodeID { return e.leases.tiebreaker }

// tiebreakerFor returns the node of this region that is the tiebreaker of writer's region, if there
// is one and it is up.
func (e *Engine) tiebreakerFor(writer store.NodeID) store.NodeID {
	epoch := e.membership.Epoch()
	w, member := epoch.Member(writer)
	if !member || w.Region == e.self.Region {
		return ""
	}
	for _, id := range epoch.GrantorSet(w.Region).Grantors {
		if p := e.peer(id); id == e.self.ID || p != nil && !p.far {
			return id
		}
	}
	return ""
}
