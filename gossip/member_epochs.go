package gossip

import "time"

// epochRepeats limits how often the current epoch is sent to a peer that seems to have missed it.
//
// Every message that a peer sends before the epoch reaches it is outdated, and an epoch lists all
// members. Answering each of those messages would fill a thin link, and so delay the copy that is
// already on its way. A node therefore waits one round trip for the proposer's announcement to take
// effect, and twice as long after each copy of its own. Round trips within a region are short, so a
// peer usually gets a lost epoch there.
type epochRepeats struct {
	cfg      *Config
	peers    *peerSet
	statuses contactChecker

	epoch     uint64
	adoptedAt time.Duration      // the Reading.Mono since which epoch has been current
	last      perPeer[epochCopy] // the last copy of epoch for each peer
}

// A contactChecker says which peers depend on this node for news; see statuses.IsContactOf.
type contactChecker interface {
	IsContactOf(now time.Duration, p *peer) bool
}

// An epochCopy records when an epoch was sent to a peer, and how long to wait before sending it
// again.
type epochCopy struct{ sentAt, wait time.Duration }

// Follow records the number of the current epoch.
func (r *epochRepeats) Follow(now time.Duration, epoch uint64) {
	if epoch != r.epoch {
		r.epoch = epoch
		r.adoptedAt = now
		r.last = nil
	}
}

// Allow reports whether the epoch may be sent to p now. If so, it assumes that the caller sends it.
func (r *epochRepeats) Allow(now time.Duration, p *peer) bool {
	last := r.last.of(p)
	wait := min(max(last.wait, r.firstWait(now, p)), r.cfg.Membership.RetryTimeout)
	if now < max(last.sentAt, r.adoptedAt)+wait {
		return false
	}
	*last = epochCopy{sentAt: now, wait: 2 * wait}
	return true
}

// firstWait returns how long after adopting an epoch this node sends the first copy to p.
func (r *epochRepeats) firstWait(now time.Duration, p *peer) time.Duration {
	switch {
	case !p.far:
		return r.peers.LongRTT(p)
	case r.statuses.IsContactOf(now, p):
		return r.peers.LongRTT(p) + r.cfg.QueueDelay
	}
	return r.cfg.Membership.RetryTimeout // the peer's relay in this region goes first
}

// RemovePeer drops the state of a peer whose connection broke.
func (r *epochRepeats) RemovePeer(p *peer) { delete(r.last, p) }
