package node

import (
	"errors"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A removal discards the writes that no remaining member has. The removed node saves them in a
// backup file. If it was removed for its clock, it merges that file once it has rejoined. Otherwise
// an operator decides.
//
// The timestamp of a discarded write may be from the future, and nothing shows that once the true
// time has passed it. A restore therefore never compares it with other timestamps, and goes by the
// write's Past instead. Suppose that b is an hour ahead:
//
//	true time  node  write               timestamp
//	10:00      a     k = 1, m = 1        10:00
//	10:05      b     k = 2, m = 2        11:05, discarded
//	10:06      a     m is deleted        10:06
//
// The restore writes k = 2, because b had seen the cluster's version of k. It leaves m deleted.

// A Past says what preceded a write whose timestamp cannot be trusted. The zero value says that
// nothing is known.
type Past struct {
	// Seen has the versions of the key that the write replaced on its node.
	Seen store.CausalContext `json:"seen,omitzero"`
	// After is a time that had passed when the write was made. Any later deletion of the key is
	// above it, so its tombstone remains while the stable timestamp is not.
	After clock.Timestamp `json:"after,omitzero"`
}

// OwnWritesFirst is how long a returning node waits between merging its own writes and merging
// those of other removed nodes. Nodes that are removed together hold copies of each other's writes.
// If they all restored them at once, each would report that it had overwritten writes in flight.
// Nothing but that report depends on the value.
const OwnWritesFirst = 10 * time.Second

// recordRemoval saves what Discards needs to know about the node's last step.
//
// A node that was forgotten behind a partition may fence itself just before it learns of that. The
// other members then knew nothing of a fence, so they did not take the node to be offline.
func (n *Node) recordRemoval(wasFenced bool) {
	removal, _ := n.Epoch().WasRemoved(n.cfg.ID)
	forClock := wasFenced && removal.Offline

	now := n.step.now
	trueWall := now.Wall + int64(n.engine.ClockSkew(now))
	n.recordJump(clockJump{After: n.hlc.Last(), By: time.Duration(trueWall - n.clocks.wall)})
	n.saveMeta(metaRemovedForClock, forClock)
}

// Discards describes the discarded writes in the store of a removed node.
type Discards struct {
	// ForClock is set if the node was removed because it was fenced. It must then bring these
	// writes back by itself.
	ForClock bool

	epoch membership.Epoch
	jumps []clockJump
}

// ReadDiscards examines the store of a node that was removed from its cluster.
func ReadDiscards(st store.Store) (*Discards, error) {
	saved, err := ReadSavedState(st)
	d := &Discards{epoch: saved.Membership.Epoch}
	return d, errors.Join(err, readMeta(st, metaRemovedForClock, &d.ForClock), readMeta(st, metaClockJumps, &d.jumps))
}

// Save returns what the node's backup file must say about e, which is an entry of its store. It
// reports false, and returns e as it is, if the cluster has kept the write.
func (d *Discards) Save(e *store.Entry) (saved SavedEntry, discarded bool) {
	if !d.epoch.IsDiscarded(e.Version.Origin, e.Seq) {
		return SavedEntry{Entry: e}, false
	}

	past := &Past{Seen: store.CausalContext{}.WithEntry(e), After: clock.Later(e.Context.Through, discardedAfter(&d.epoch, e))}

	corrected := *e
	if hasTTL(e) {
		ahead := clockErrorAt(d.jumps, e.Version.Timestamp)
		corrected.Expires = max(1, e.Expires-int64(max(0, ahead).Round(time.Second)/time.Second))
	}
	return SavedEntry{Entry: &corrected, Past: past}, true
}

// discardedAfter returns a time that had passed when e was written, if epoch has discarded e, and
// otherwise zero. No member can have resolved a timestamp that the writer closed after a write
// which they all lack, and they ignore closed timestamps from the future.
func discardedAfter(epoch *membership.Epoch, e *store.Entry) clock.Timestamp {
	if !epoch.IsDiscarded(e.Version.Origin, e.Seq) {
		return clock.Timestamp{}
	}
	removal, _ := epoch.WasRemoved(e.Version.Origin.Node)
	return removal.Resolved
}
