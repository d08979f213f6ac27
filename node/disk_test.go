package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store/memstore"
)

// A node with a full disk accepts no writes from clients or peers, but still serves reads.
func TestFullDiskAcceptsNoWrites(t *testing.T) {
	a := open(t, "a", bootstrapped(t, "a"))
	a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	batch := logBatches(write(t, a, at(2), put("other", "1")))[0]

	n := open(t, "b", bootstrapped(t, "b"))
	write(t, n, at(3), put("k", "v"))
	n.Apply(at(4), node.DiskSpace{Full: true})
	n.Apply(at(4), node.DiskSpace{Full: true}) // a repetition changes nothing
	n.Apply(at(4), node.Received{From: "a", Message: batch})
	view := step(t, n, at(4)).ReadView
	if !errors.Is(view.NotReady, node.ErrDiskFull) || !errors.Is(view.NotReady, node.ErrNotReady) {
		t.Errorf("NotReady on a full disk = %v, want %v", view.NotReady, node.ErrDiskFull)
	}
	if err := n.Write(at(5), 1, put("k", "w")); !errors.Is(err, node.ErrDiskFull) {
		t.Errorf("Write on a full disk = %v, want %v", err, node.ErrDiskFull)
	}
	if got := value(t, at(5), view, "k"); got != "v" {
		t.Errorf("k = %q on a full disk, want v", got)
	}
	if got := value(t, at(5), view, "other"); got != absent {
		t.Errorf("other = %q on a full disk, want the peer's write to be ignored", got)
	}

	n.Apply(at(6), node.DiskSpace{Full: false})
	n.Apply(at(6), node.Received{From: "a", Message: batch})
	out := write(t, n, at(6), put("k", "w"))
	if got := value(t, at(6), out.ReadView, "k"); got != "w" {
		t.Errorf("k = %q after space was freed, want w", got)
	}
	if got := value(t, at(6), out.ReadView, "other"); got != "1" {
		t.Errorf("other = %q after space was freed, want the peer's write", got)
	}
}

// wantUnsynced checks that the step with the output out has not synced st, and has sent nothing.
func wantUnsynced(t *testing.T, st *memstore.Store, out node.Output) {
	t.Helper()
	if !st.Unsynced() {
		t.Error("the store is synced, want the sync to come later")
	}
	if len(out.Messages) > 0 {
		t.Errorf("the step sends %v, want nothing before the sync", out.Messages)
	}
}

// wantSyncedAndSent checks that the step with the output out has synced st, and has sent one log
// batch.
func wantSyncedAndSent(t *testing.T, st *memstore.Store, out node.Output) {
	t.Helper()
	if st.Unsynced() {
		t.Error("the store is not synced")
	}
	if got := len(logBatches(out)); got != 1 {
		t.Errorf("the step sends %d log batches, want 1", got)
	}
}

// With SyncInterval, a write with AckLocal is readable and acknowledged immediately. It is not
// replicated before the sync, which happens when it is due or when a client waits for it.
func TestSyncInterval(t *testing.T) {
	// start returns a node that has accepted one write at 100 s, and has not synced it.
	start := func(t *testing.T) (*node.Node, *memstore.Store) {
		st := bootstrapped(t, "a")
		cfg := config("a")
		cfg.SyncInterval = 100 * time.Millisecond
		n, err := node.New(cfg, st)
		if err != nil {
			t.Fatal(err)
		}
		n.Apply(at(100), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
		step(t, n, at(100))
		w := put("k", "v")
		w.Ack = node.AckLocal
		w.Request = "first"
		out := write(t, n, at(100), w)
		onlyReply(t, out.Replies)
		if got := value(t, at(100), out.ReadView, "k"); got != "v" {
			t.Fatalf("k = %q after a local write, want v at once", got)
		}
		wantUnsynced(t, st, out)
		return n, st
	}
	syncDue := later(100, 100*time.Millisecond)

	t.Run("the sync is due", func(t *testing.T) {
		n, st := start(t)
		if n.NextStep() != syncDue.Mono {
			t.Errorf("NextStep = %v, want %v, when the sync is due", n.NextStep(), syncDue.Mono)
		}
		wantUnsynced(t, st, step(t, n, later(100, 100*time.Millisecond-1)))
		wantSyncedAndSent(t, st, step(t, n, syncDue))
	})
	t.Run("a client waits", func(t *testing.T) {
		n, st := start(t)
		w := put("other", "w")
		w.Ack = node.AckAll
		wantSyncedAndSent(t, st, write(t, n, at(100), w))
	})
	t.Run("a client waits, and another retries a synced write", func(t *testing.T) {
		n, st := start(t)
		step(t, n, syncDue)
		fresh := put("other", "w")
		fresh.Ack = node.AckAll
		retry := put("k", "v")
		retry.Ack = node.AckAll
		retry.Request = "first"
		for _, w := range []node.Write{fresh, retry} {
			if err := n.Write(syncDue, 1, w); err != nil {
				t.Fatal(err)
			}
		}
		commit(t, n)
		if st.Unsynced() {
			t.Error("a write at level all is not synced")
		}
	})
	t.Run("the clock has jumped", func(t *testing.T) {
		n, st := start(t)
		step(t, n, syncDue)
		jumped := syncDue
		jumped.Wall += int64(time.Hour)
		n.Apply(jumped, node.PeerUp{Peer: gossip.Peer{ID: "c", Region: "r"}})
		step(t, n, jumped)
		w := put("other", "w")
		w.Ack = node.AckLocal
		write(t, n, jumped, w)
		if st.Unsynced() {
			t.Error("the first write after the jump is not synced")
		}
		wantUnsynced(t, st, write(t, n, jumped, w))
	})
	t.Run("a peer waits", func(t *testing.T) {
		n, st := start(t)
		n.Apply(at(100), node.Received{From: "b", Message: &gossip.Status{RequestFull: true}})
		wantSyncedAndSent(t, st, step(t, n, at(100)))
	})
}

// An entry from a peer is readable before this node syncs it, because the peer has already synced
// it. This node confirms the entry only after its own sync, which follows immediately.
func TestRemoteEntriesAreVisibleBeforeSync(t *testing.T) {
	a := open(t, "a", bootstrapped(t, "a"))
	st := bootstrapped(t, "b")
	a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	batch := logBatches(write(t, a, at(10), put("k", "v")))[0]
	b := open(t, "b", st)
	b.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "a", Region: "r"}})
	step(t, b, at(10)) // commits its metadata

	b.Apply(at(10), node.Received{From: "a", Message: batch})
	out := commit(t, b)
	if out.ReadView == nil {
		t.Fatal("the step that applies the entry has no read view")
	}
	if got := value(t, at(10), out.ReadView, "k"); got != "v" {
		t.Errorf("k = %q before the sync, want v", got)
	}
	wantUnsynced(t, st, out)

	if b.NextStep() > at(10).Mono {
		t.Errorf("the next step is due at %v, want it at once", b.NextStep())
	}
	step(t, b, at(10))
	if st.Unsynced() {
		t.Error("the next step does not sync")
	}
}
