package node

import (
	"errors"
	"time"
)

// A node sends no messages until all of its data is synced, because a peer that learns of a write,
// a timestamp or a lease grant may rely on it permanently. With Config.SyncInterval, several steps
// share a sync. Their messages are delayed until that sync, so peers see them as a single step.
//
// Entries from peers become readable before this node has synced them. That is safe because their
// origins have already synced them.

// MaxSyncInterval is the largest valid Config.SyncInterval. The interval delays messages at both
// ends of a round trip, so a longer one could make peers consider the node unresponsive.
const MaxSyncInterval = 200 * time.Millisecond

// unsynced tracks the commits that a crash could still lose.
type unsynced struct {
	any   bool
	since time.Duration // monotonic time of the oldest unsynced commit
}

// commitBatch commits the step's batch, and reports whether all commits so far are synced.
func (n *Node) commitBatch() (synced bool, err error) {
	sync := n.WillSync()
	syncsEarlierCommits := sync && n.unsynced.any
	if n.step.batch == nil && !syncsEarlierCommits {
		return !n.unsynced.any, nil
	}
	err = n.openBatch().Commit(sync)
	err = errors.Join(err, n.step.batch.Close())
	n.step.batch = nil
	n.step.mustSync = false
	n.step.logged = n.step.logged[:0]
	switch {
	case sync:
		n.unsynced = unsynced{}
		n.own.durable = n.own.seq
	case !n.unsynced.any:
		n.unsynced = unsynced{any: true, since: n.step.now.Mono}
	}
	return sync, err
}

// WillSync reports whether the next Commit will sync. It does if the step has changes that must
// survive a crash, if a client is waiting for confirmation from other nodes, or if the sync of an
// earlier commit is due.
func (n *Node) WillSync() bool {
	return n.step.mustSync || (n.unsynced.any && n.step.now.Mono >= n.syncDue())
}

// syncDue returns the monotonic time at which the next sync is due.
func (n *Node) syncDue() time.Duration {
	if n.engine.HasUrgent() {
		return n.unsynced.since
	}
	return n.unsynced.since + n.cfg.SyncInterval
}
