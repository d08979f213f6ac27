package clonecheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A KnownBoot is the last boot of a member that this node has accepted. It survives a restart.
type KnownBoot struct {
	Node  store.NodeID
	Since clock.Timestamp // when the member was admitted; the record applies to no other admission
	Boot  Boot
}

// Disks tracks the disks of the other nodes.
type Disks struct {
	known      []KnownBoot // the boots of members, sorted by node
	changed    bool        // known has changed since the last Save
	nonMembers map[store.NodeID]nonMember
	limit      int // the maximum size of nonMembers
}

// A nonMember describes the disk of a node that has connected without being a member.
type nonMember struct {
	boot    Boot
	cluster uint64 // the cluster that its disk belongs to, or 0
}

// NewDisks returns a Disks with the boots that were saved before the restart. It tracks at most
// limit non-members.
func NewDisks(known []KnownBoot, limit int) *Disks {
	return &Disks{known: known, nonMembers: map[store.NodeID]nonMember{}, limit: limit}
}

// Verify checks the disk of the node id and records its latest boot. It returns ErrOtherDisk if the
// history lacks the boot that was accepted last, and another error if too many non-members are
// tracked.
func (d *Disks) Verify(epoch *membership.Epoch, id store.NodeID, history History) error {
	m, member := epoch.Member(id)
	if !member {
		return d.addNonMember(epoch.Cluster, id, nonMember{boot: history.Last(), cluster: history.Cluster})
	}
	i, known := d.find(id)
	if known && d.known[i].Since == m.Since && !history.Contains(d.known[i].Boot) {
		return fmt.Errorf("%w: boot %d of node %s is on a copy of its data or on an old backup", ErrOtherDisk, history.Boots, id)
	}
	d.known = slices.Grow(d.known, max(0, len(epoch.Members)-len(d.known))) // the other members will connect too
	d.add(KnownBoot{Node: id, Since: m.Since, Boot: history.Last()})
	return nil
}

// IsForeign reports whether the node id is known to belong to a cluster other than own.
func (d *Disks) IsForeign(own uint64, id store.NodeID) bool {
	other, known := d.nonMembers[id]
	return known && other.cluster != 0 && own != 0 && other.cluster != own
}

// SetCluster records the cluster of the node id, which must not be a member of the cluster own.
func (d *Disks) SetCluster(own uint64, id store.NodeID, cluster uint64) error {
	return d.addNonMember(own, id, nonMember{boot: d.nonMembers[id].boot, cluster: cluster})
}

// addNonMember records a non-member, and evicts others if the table is full. It never evicts a node
// of another cluster, because that node's messages would then be accepted.
func (d *Disks) addNonMember(own uint64, id store.NodeID, n nonMember) error {
	if _, known := d.nonMembers[id]; !known && len(d.nonMembers) >= d.limit {
		maps.DeleteFunc(d.nonMembers, func(id store.NodeID, _ nonMember) bool { return !d.IsForeign(own, id) })
		if len(d.nonMembers) >= d.limit {
			return fmt.Errorf("too many nodes of other clusters with the same name are connecting (the limit is %d)", len(d.nonMembers))
		}
	}
	d.nonMembers[id] = n
	return nil
}

func (d *Disks) find(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(d.known, id, func(b KnownBoot, id store.NodeID) int { return cmp.Compare(b.Node, id) })
}

func (d *Disks) add(b KnownBoot) {
	i, known := d.find(b.Node)
	switch {
	case !known:
		d.known = slices.Insert(d.known, i, b)
	case d.known[i] == b:
		return
	default:
		d.known[i] = b
	}
	d.changed = true
}

// SetEpoch forgets the members that epoch removes. For each new member, it records the boot that
// was seen before the admission, so that the member cannot switch to another disk.
func (d *Disks) SetEpoch(epoch *membership.Epoch) {
	before := len(d.known)
	d.known = slices.DeleteFunc(d.known, func(b KnownBoot) bool {
		m, member := epoch.Member(b.Node)
		return !member || m.Since != b.Since
	})
	d.changed = d.changed || len(d.known) < before
	for _, m := range epoch.Members {
		if n, known := d.nonMembers[m.Node]; known {
			delete(d.nonMembers, m.Node)
			d.add(KnownBoot{Node: m.Node, Since: m.Since, Boot: n.boot})
		}
	}
}

// Save returns the boots that must survive a restart, and whether they have changed since the last
// call.
func (d *Disks) Save() ([]KnownBoot, bool) {
	changed := d.changed
	d.changed = false
	return d.known, changed
}
