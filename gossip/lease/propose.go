package lease

import (
	"cmp"
	"slices"
	"time"

	"hearsay/store"
)

// checksPerSilence is how often a grantor checks the holder set within Config.Silence.
const checksPerSilence = 3

// checkHolders works out which nodes should hold leases. If that differs from the current holder
// set and stays the same for Config.Settle, it proposes the new set. Only grantors that belong to
// the region make such proposals. A stopping node only proposes to leave itself out.
func (g *Group) checkHolders() {
	if holders := &g.hardState.Holders; g.stopping && g.own != nil && g.isHolder && len(holders.Nodes) > 1 {
		g.propose(slices.DeleteFunc(slices.Clone(holders.Nodes), func(id store.NodeID) bool { return id == g.self }))
	}
	g.nextCheck = never
	if g.own == nil || !g.own.inRegion || !g.own.grantor || g.stopping {
		return
	}

	set := g.bestHolders()
	if slices.Equal(set, g.hardState.Holders.Nodes) || !slices.Contains(set, g.self) {
		set = nil
	}
	if !slices.Equal(set, g.nextHolders) {
		g.nextHolders = slices.Clone(set)
		g.proposeAt = g.now.Mono + g.proposalDelay()
	}
	if g.nextHolders != nil && g.now.Mono >= g.proposeAt {
		g.propose(g.nextHolders)
		g.nextHolders = nil
	}

	g.nextCheck = g.now.Mono + g.cfg.Silence/checksPerSilence
	if g.nextHolders != nil {
		g.nextCheck = min(g.nextCheck, g.proposeAt)
	}
	for _, p := range g.peers {
		if p.inRegion && !g.silent(p.lastRequest) {
			g.nextCheck = min(g.nextCheck, p.lastRequest+g.cfg.Silence)
		}
	}
}

// propose adopts set as the next holder set, and announces it to all peers.
func (g *Group) propose(set []store.NodeID) {
	g.adoptHolders(HolderSet{ID: ID{Number: g.hardState.Holders.Number + 1, Proposer: g.self}, Nodes: set})
	for _, p := range g.peers {
		if p.id != g.self {
			g.send(p, Message{Step: Reply})
		}
	}
}

// proposalDelay returns a randomized delay, so that grantors rarely propose at the same time. A
// node that is alone need not wait.
func (g *Group) proposalDelay() time.Duration {
	if g.alone() {
		return 0
	}
	jitter := g.rand("view patience", g.hardState.Holders.Number, uint64(g.now.Mono)) % uint64(g.cfg.Retry)
	return g.cfg.Settle + time.Duration(jitter)
}

// A candidate is a node that could be in the next holder set.
type candidate struct {
	id          store.NodeID
	unreachable []store.NodeID
	complaints  int // the number of candidates that cannot reach it
}

// bestHolders returns a set of nodes that can reach each other and a majority of the grantors. If
// two nodes cannot reach each other, it keeps the one that more of the other candidates can reach.
// The choice is deterministic, so that grantors do not keep replacing each other's sets. The
// result is valid until the next call.
func (g *Group) bestHolders() []store.NodeID {
	all := g.candidates()
	anyComplaint := false
	compareID := func(c candidate, id store.NodeID) int { return cmp.Compare(c.id, id) }
	for _, c := range all {
		for _, id := range c.unreachable {
			if i, found := slices.BinarySearchFunc(all, id, compareID); found {
				all[i].complaints++
				anyComplaint = true
			}
		}
	}

	// The candidates are in the order of their IDs, which therefore breaks ties.
	if anyComplaint {
		slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.complaints, b.complaints) })
	}
	chosen := all[:0]
	for _, c := range all {
		fits := len(chosen) < g.cfg.MaxNodes
		if len(c.unreachable) > 0 || c.complaints > 0 {
			for _, other := range chosen {
				fits = fits && !slices.Contains(c.unreachable, other.id) && !slices.Contains(other.unreachable, c.id)
			}
		}
		if fits {
			chosen = append(chosen, c)
		}
	}

	set := g.scratch.holders[:0]
	for _, c := range chosen {
		set = append(set, c.id)
	}
	slices.Sort(set)
	g.scratch.holders = set
	return set
}

// candidates returns the nodes of the region that can reach a majority of the grantors, sorted by
// ID.
func (g *Group) candidates() []candidate {
	all := g.scratch.candidates[:0]
	for _, p := range g.peers {
		switch {
		case p.id == g.self:
			if unreachable := g.unreachable(); g.countReachable(unreachable) >= g.majority() {
				all = append(all, candidate{id: p.id, unreachable: unreachable})
			}
		case !p.inRegion:
		case !g.silent(p.lastRequest):
			if g.countReachable(p.unreachable) >= g.majority() {
				all = append(all, candidate{id: p.id, unreachable: p.unreachable})
			}
		case g.countSupporters(p) >= g.majority():
			// Other grantors can reach p but this node cannot, so only one of the two can be a
			// holder. Keep p as a candidate, so that both nodes make the same choice between them.
			all = append(all, candidate{id: p.id, unreachable: []store.NodeID{g.self}})
		}
	}
	g.scratch.candidates = all
	return all
}

// countSupporters returns how many other grantors can reach p, according to their replies.
func (g *Group) countSupporters(p *peer) int {
	n := 0
	for _, q := range g.peers {
		if !q.grantor || q.id == g.self {
			continue
		}
		if q == p || (!g.silent(q.lastReply) && !slices.Contains(q.unreachable, p.id)) {
			n++
		}
	}
	return n
}

// countReachable returns how many grantors are not in unreachable.
func (g *Group) countReachable(unreachable []store.NodeID) int {
	n := 0
	for _, p := range g.grantors {
		if !slices.Contains(unreachable, p.id) {
			n++
		}
	}
	return n
}

// unreachable returns the peers that this node cannot reach or that do not confirm its writes,
// sorted. A read-only or stopping node returns all peers, so that it is left out of the set.
func (g *Group) unreachable() []store.NodeID {
	leftOut := g.readOnly || g.stopping
	if !leftOut && g.now.Mono < g.reachableUntil {
		return nil
	}
	var unreachable []store.NodeID
	oldest := g.now.Mono
	for _, p := range g.peers {
		if p == g.own {
			continue
		}
		since := g.waitingSince(p)
		if leftOut || g.silent(since) {
			unreachable = append(unreachable, p.id)
		}
		oldest = min(oldest, since)
	}
	g.reachableUntil = oldest + g.cfg.Silence
	return unreachable
}

// waitingSince returns the Reading.Mono since which this node has been waiting for a reply, a
// request or an acknowledgement from p. It returns the current time if this node expects none of
// them.
func (g *Group) waitingSince(p *peer) time.Duration {
	self := g.own
	since := g.now.Mono
	if !self.inRegion && slices.Contains(p.unreachable, g.self) {
		return longAgo // a tiebreaker sends no requests, so it relies on what p reports
	}
	if self.inRegion && p.grantor {
		since = min(since, p.lastReply)
	}
	if self.grantor && p.inRegion {
		since = min(since, p.lastRequest)
	}
	if p.inRegion && p.ack.seq < p.pendingAck.seq {
		since = min(since, p.pendingAck.since)
	}
	return since
}

func (g *Group) silent(since time.Duration) bool { return g.now.Mono-since >= g.cfg.Silence }
