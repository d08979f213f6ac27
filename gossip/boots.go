package gossip

import (
	"hearsay/clock"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// memberState says which epoch is current and whether this node is one of its members.
type memberState interface {
	epochSource
	IsMember() bool
}

// boots detects nodes that were started on a copied or restored disk, including this node. It connects
// package bootcheck to the statuses and the epoch.
type boots struct {
	self       store.NodeID
	membership memberState
	coverage   *coverage

	check bootcheck.Check  // for this node's disk
	disks *bootcheck.Disks // for the disks of other nodes
}

func newBoots(
	self store.NodeID,
	cfg *Config,
	membership memberState,
	coverage *coverage,
	known []bootcheck.KnownBoot,
	closedBound clock.Timestamp,
) *boots {
	return &boots{
		self:       self,
		membership: membership,
		coverage:   coverage,
		check:      bootcheck.NewCheck(self, closedBound, membership.Epoch().Number > 0),
		disks:      bootcheck.NewDisks(known, cfg.Membership.MaxMembers),
	}
}

// VerifyDisk checks the boot history of a connecting peer, and fails if its disk is a copy or an old
// backup.
func (b *boots) VerifyDisk(id store.NodeID, history bootcheck.History) error {
	return b.disks.Verify(b.membership.Epoch(), id, history)
}

// Save returns the last known boot of each member, and whether any has changed since the last call.
func (b *boots) Save() ([]bootcheck.KnownBoot, bool) { return b.disks.Save() }

// SetEpoch tells boots about a new epoch.
func (b *boots) SetEpoch(epoch *membership.Epoch) { b.disks.SetEpoch(epoch) }

// NoteCluster records the cluster that the node id has announced, if id is not a member and the cluster
// is not this node's. It fails if the announcement cannot be believed.
func (b *boots) NoteCluster(id store.NodeID, cluster uint64) error {
	epoch := b.membership.Epoch()
	if _, member := epoch.Member(id); member || cluster == epoch.Cluster {
		return nil
	}
	return b.disks.SetCluster(epoch.Cluster, id, cluster)
}

// InOtherCluster reports whether the node id has said that it belongs to another cluster.
func (b *boots) InOtherCluster(id store.NodeID) bool {
	return b.disks.IsForeign(b.membership.Epoch().Cluster, id)
}

// MayHandle reports whether this node may process m. By responding to a lease or ballot message the node
// makes a promise. If it was restarted on an old copy of its disk, that promise could contradict an
// earlier one that the copy lacks. Such messages are therefore dropped until their sender has found this
// node's disk to be current.
func (b *boots) MayHandle(from store.NodeID, m Message) bool {
	switch m := m.(type) {
	case *LeaseMessage:
		return b.check.Trusts(from)
	case *MembershipMessage:
		asksForPromise := m.Step == membership.Prepare || m.Step == membership.Accept || m.Step == membership.CheckQuorum
		return !asksForPromise || b.check.Trusts(from)
	}
	return true
}

// CheckClosed checks this node's disk against a full status from p, which has the last timestamp that p
// saw this node close. If the disk has no record of that timestamp, it is an old copy, and CheckClosed
// returns bootcheck.ErrOtherDisk.
func (b *boots) CheckClosed(p *peer, status *Status) error {
	if !status.Full || !b.sharesEpoch(status) {
		return nil
	}
	return b.check.Answer(p.ID, status.ReceiverClosed)
}

// Confirm counts p towards the boot check (see bootcheck.Check) if p has no write by this node that is
// missing from this node's disk. The caller must know p's whole version vector.
func (b *boots) Confirm(p *peer, status *Status) {
	if b.check.Pending() && b.sharesEpoch(status) && b.coverage.HoldsAll(p.Vector().Of(b.self)) {
		b.check.Confirm(p.ID)
	}
}

// sharesEpoch reports whether this node is a member and the sender of status follows the same epoch.
func (b *boots) sharesEpoch(status *Status) bool {
	return b.membership.IsMember() && status.Facts.Epoch == b.membership.Epoch().Number
}

// Unconfirmed returns the members that have yet to confirm, after a restart, that this node's disk is
// current. Once there are none, the boot check has passed, and this node is known to have every write
// that it ever made.
func (b *boots) Unconfirmed() []store.NodeID { return b.check.Missing(b.membership.Epoch().Members) }

// Pending reports whether this node has restarted and is still waiting for the other members to confirm
// that its disk is current.
func (b *boots) Pending() bool { return b.check.Pending() }

// AcceptedByMajority reports whether a majority of the cluster, which has the given number of members,
// has found no sign that this node's disk is an old copy.
func (b *boots) AcceptedByMajority(members int) bool { return b.check.TrustsMajority(members) }
