package gossip

import (
	"time"

	"hearsay/gossip/membership"
)

// removedLeases finds out when the nodes that were removed from this node's region can no longer
// have a lease.
//
// A lease outlives the membership. A removed node that is cut off uses its last lease to the end,
// and one that reaches a grantor which has missed the removal even gets new ones. But the removed
// nodes cannot grant each other leases without a member (see membership/grantors.go), and a member
// that knows of a removal grants none to that node. Once all members have said that they know, this
// node therefore waits for as long as a grantor would for a lease that it has just granted. A
// region that was removed as a whole does go on by itself, but has no guarantee.
//
// That needs no lease of this node, so a node that is too far from its region to get one still
// reaches the level `all`.
type removedLeases struct {
	self          Peer
	cfg           *Config
	confirmations *confirmations

	known uint64        // the latest epoch with such a removal that all members are known to have adopted
	endAt time.Duration // the Reading.Mono at which the leases from before that epoch have ended
}

// HaveEnded reports whether no node that epoch lists as removed from this region can have a lease.
// The wait begins only with a call, and again after a restart, so it costs nothing until a write
// requires all members.
func (r *removedLeases) HaveEnded(now time.Duration, epoch *membership.Epoch) bool {
	var latest uint64
	for _, removed := range epoch.Removed {
		if removed.Region == r.self.Region {
			latest = max(latest, removed.Epoch)
		}
	}
	if latest > r.known {
		if others := len(epoch.Members) - 1; r.confirmations.CountKnowing(epoch.Members, latest) < others {
			return false
		}
		r.known = latest
		r.endAt = now + r.cfg.Lease.Lease + r.cfg.Lease.Slack
	}
	return now >= r.endAt
}
