package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A node restarts from a backup without its last write, which one other node holds. No node's
// resolved timestamp may pass that write before the node holds it.
func TestRestoredBackupClosesNothingTooEarly(t *testing.T) {
	t.Run("a backup of a member", func(t *testing.T) { checkRestoreFromBackup(t, func(*membership.Epoch) {}) })
	t.Run("a backup from before its admission", func(t *testing.T) {
		checkRestoreFromBackup(t, func(e *membership.Epoch) {
			e.Number--
			e.Members = e.Members[1:]
		})
	})
}

// checkRestoreFromBackup restores a node from a backup, to whose epoch it applies change first.
func checkRestoreFromBackup(t *testing.T, change func(*membership.Epoch)) {
	n := newCluster(t, "a1", "a2", "b1")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	n.write(a, "old", 10)
	n.run(2 * time.Second)
	vector := a.replica.vector.Clone() // the version vector of the backup

	// Only b gets the write. All nodes get the timestamps that others close after it.
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == c.peer.ID && isLogBatch(m) }
	lost := n.write(a, "lost", 10)
	former := a.origin
	n.run(time.Second)
	n.checkCovered(b, former, 2)
	n.checkCovered(c, former, 1)

	// Copy only what the backup's version vector covers: a has lost the rest.
	restored := newReplica(n)
	restored.vector = vector
	restored.hardState = a.replica.hardState
	restored.last = a.replica.last
	for _, dot := range restored.vector {
		for seq := range dot.Seq {
			row := a.replica.rows[dot.Origin][seq+1]
			restored.Log(dot.Origin, row)
			restored.entries[row.Key] = a.replica.entries[row.Key]
		}
	}
	change(&restored.hardState.Epoch)
	a.replica = restored

	n.lose = isolate(b.peer.ID)
	n.restart(a)
	for range 30 {
		n.run(100 * time.Millisecond)
		n.checkResolved()
	}
	n.lose = nil
	n.run(3 * time.Second)
	for _, s := range n.sites {
		n.checkCovered(s, former, 2)
		if got := s.Resolved(); got.Compare(lost.Version.Timestamp) < 0 {
			t.Errorf("Resolved of %s is %v, want it past %v once all members have reported", s.peer.ID, got, lost.Version.Timestamp)
		}
	}
}

// A node that is alone in its region may report acknowledged writes before it closes timestamps
// again. It must not do so until others have checked its disk, because an old disk may lack such
// writes.
func TestNoVouchingBeforeCloneCheck(t *testing.T) {
	n := newCluster(t, "a1", "b1", "b2")
	a, b := n.sites[0], n.sites[1]
	n.run(2 * time.Second)
	acked := func() clock.Time { return memberProgress(t, b, a.peer.ID).AckedThrough.Wall }
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return isStatus(m) && to == a.peer.ID }
	n.restart(a)
	before := acked()
	n.run(5 * time.Second)
	if got := acked(); got != before {
		t.Errorf("AckedThrough of %s advanced by %v after its start, without a clone check", a.peer.ID, time.Duration(got-before))
	}
	n.lose = nil
	n.run(3 * time.Second)
	if acked() == before {
		t.Errorf("AckedThrough of %s does not advance after the clone check", a.peer.ID)
	}
}
