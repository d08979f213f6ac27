package clonecheck

import (
	"fmt"
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A Check determines whether a restarted node still has every write that it ever made. It passes
// once each other member has reported two things:
//
//   - The last timestamp that it knows the node to have closed. The disk stores a bound above all
//     closed timestamps, so a disk with a lower bound is out of date.
//   - Which of the node's writes it has. The node must have them too.
//
// The node closes no timestamp until the check has passed. That causes no extra delay, because a
// silent member holds back the resolved timestamp anyway.
type Check struct {
	self    store.NodeID
	pending bool
	bound   clock.Timestamp // above every timestamp that this disk has closed
	// answered lists the members that have said which timestamp they last saw this node close.
	// confirmed lists those of them that also have no write by this node that is missing from this
	// disk.
	answered, confirmed []store.NodeID
}

// NewCheck returns the check for the node self, whose disk stores the given bound on its closed
// timestamps. A node that was not a member when it stopped needs no check.
func NewCheck(self store.NodeID, bound clock.Timestamp, wasMember bool) Check {
	return Check{self: self, bound: bound, pending: wasMember}
}

// Pending reports whether the check has yet to pass.
func (c *Check) Pending() bool { return c.pending }

// Answer records that, according to the member id, this node has closed timestamps up to closed. It
// returns ErrOtherDisk if that is above the bound on this disk.
func (c *Check) Answer(id store.NodeID, closed clock.Timestamp) error {
	if !c.pending {
		return nil
	}
	if closed.Compare(c.bound) > 0 {
		return fmt.Errorf("%w: %s reports that node %s closed timestamp %v, but this directory has no record of that, "+
			"so it is a copy or an old backup; %s", ErrOtherDisk, id, c.self, closed, Remedy)
	}
	if !slices.Contains(c.answered, id) {
		c.answered = append(c.answered, id)
	}
	return nil
}

// Trusts reports whether this node may vote or grant leases in response to the node id. It may once
// that node has answered, because the answer would have revealed an old disk that lacks earlier
// votes and grants.
func (c *Check) Trusts(id store.NodeID) bool { return !c.pending || slices.Contains(c.answered, id) }

// TrustsMajority reports whether a majority of the given number of members, counting this node, has
// accepted this disk.
func (c *Check) TrustsMajority(members int) bool { return !c.pending || len(c.answered) >= members/2 }

// Confirm records that the member id has no write by this node that is missing from this disk.
func (c *Check) Confirm(id store.NodeID) {
	if c.pending && slices.Contains(c.answered, id) && !slices.Contains(c.confirmed, id) {
		c.confirmed = append(c.confirmed, id)
	}
}

// Missing returns the members that have not both answered and been confirmed. Once there are none,
// the check has passed permanently.
func (c *Check) Missing(members []membership.Member) (missing []store.NodeID) {
	if !c.pending {
		return nil
	}
	for _, m := range members {
		if m.Node != c.self && !slices.Contains(c.confirmed, m.Node) {
			missing = append(missing, m.Node)
		}
	}
	if len(missing) == 0 {
		*c = Check{self: c.self}
	}
	return missing
}
