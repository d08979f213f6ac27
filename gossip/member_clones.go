package gossip

import (
	"hearsay/clock"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A cloneDetector detects nodes that were started on a copied or restored disk, including this
// node. It connects package clonecheck to the statuses and the epoch.
type cloneDetector struct {
	self       store.NodeID
	membership memberState
	coverage   *coverage

	check clonecheck.Check  // for this node's disk
	disks *clonecheck.Disks // for the disks of other nodes
}

// memberState says which epoch is current and whether this node is one of its members.
type memberState interface {
	epochSource
	IsMember() bool
}

func newCloneDetector(
	self store.NodeID,
	cfg *Config,
	membership memberState,
	coverage *coverage,
	known []clonecheck.KnownBoot,
	closedBound clock.Timestamp,
) *cloneDetector {
	return &cloneDetector{
		self:       self,
		membership: membership,
		coverage:   coverage,
		check:      clonecheck.NewCheck(self, closedBound, membership.Epoch().Number > 0),
		disks:      clonecheck.NewDisks(known, cfg.Membership.MaxMembers),
	}
}

// VerifyDisk checks the boot history of a connecting peer, and fails if its disk is a copy or an
// old backup.
func (d *cloneDetector) VerifyDisk(id store.NodeID, history clonecheck.History) error {
	return d.disks.Verify(d.membership.Epoch(), id, history)
}

// Save returns the last known boot of each member, and whether any has changed since the last call.
func (d *cloneDetector) Save() ([]clonecheck.KnownBoot, bool) { return d.disks.Save() }

// SetEpoch tells the detector about a new epoch.
func (d *cloneDetector) SetEpoch(epoch *membership.Epoch) { d.disks.SetEpoch(epoch) }

// NoteCluster records the cluster that the node id has announced, if id is not a member and the
// cluster is not this node's. It fails if the announcement cannot be believed.
func (d *cloneDetector) NoteCluster(id store.NodeID, cluster uint64) error {
	epoch := d.membership.Epoch()
	if _, member := epoch.Member(id); member || cluster == epoch.Cluster {
		return nil
	}
	return d.disks.SetCluster(epoch.Cluster, id, cluster)
}

// InOtherCluster reports whether the node id has said that it belongs to another cluster.
func (d *cloneDetector) InOtherCluster(id store.NodeID) bool {
	return d.disks.IsForeign(d.membership.Epoch().Cluster, id)
}

// MayHandle reports whether this node may process m. By responding to a lease or ballot message the
// node makes a promise. If it was restarted on an old copy of its disk, that promise could
// contradict an earlier one that the copy lacks. Such messages are therefore dropped until their
// sender has found this node's disk to be current.
func (d *cloneDetector) MayHandle(from store.NodeID, m Message) bool {
	switch m := m.(type) {
	case *LeaseMessage:
		return d.check.Trusts(from)
	case *MembershipMessage:
		asksForPromise := m.Step == membership.Prepare || m.Step == membership.Accept
		return !asksForPromise || d.check.Trusts(from)
	}
	return true
}

// CheckClosed checks this node's disk against a full status from p, which has the last timestamp
// that p saw this node close. If the disk has no record of that timestamp, it is an old copy, and
// CheckClosed returns clonecheck.ErrOtherDisk.
func (d *cloneDetector) CheckClosed(p *peer, status *Status) error {
	if !status.Full || !d.sharesEpoch(status) {
		return nil
	}
	return d.check.Answer(p.ID, status.ReceiverClosed)
}

// Confirm counts p towards the clone check (see clonecheck.Check) if p has no write by this node
// that is missing from this node's disk. The caller must know p's whole version vector.
func (d *cloneDetector) Confirm(p *peer, status *Status) {
	if d.check.Pending() && d.sharesEpoch(status) && d.coverage.HoldsAll(p.Vector().Of(d.self)) {
		d.check.Confirm(p.ID)
	}
}

// sharesEpoch reports whether this node is a member and the sender of status follows the same
// epoch.
func (d *cloneDetector) sharesEpoch(status *Status) bool {
	return d.membership.IsMember() && status.Facts.Epoch == d.membership.Epoch().Number
}

// Unconfirmed returns the members that have yet to confirm, after a restart, that this node's disk
// is current. Once there are none, the clone check has passed, and this node is known to have every
// write that it ever made.
func (d *cloneDetector) Unconfirmed() []store.NodeID {
	return d.check.Missing(d.membership.Epoch().Members)
}

// Pending reports whether this node has restarted and is still waiting for the other members to
// confirm that its disk is current.
func (d *cloneDetector) Pending() bool { return d.check.Pending() }

// AcceptedByMajority reports whether a majority of the cluster, which has the given number of
// members, has found no sign that this node's disk is an old copy.
func (d *cloneDetector) AcceptedByMajority(members int) bool { return d.check.TrustsMajority(members) }
