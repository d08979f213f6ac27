package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store/memstore"
)

// A node with a full disk accepts no writes from clients or peers, but still
// serves reads.
func TestFullDiskAcceptsNoWrites(t *testing.T) {
	a := open(t, "a", bootstrapped(t, "a"))
	a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	batch := logBatches(write(t, a, at(2), put("other", "1")))[0]

	n := open(t, "b", bootstrapped(t, "b"))
	write(t, n, at(3), put("k", "v"))
	n.Apply(at(4), node.DiskSpace{Full: true})
	n.Apply(at(4), node.DiskSpace{Full: true})
	n.Apply(at(4), node.Received{From: "a", Message: batch})
	n.Prepare(at(4), nil)
	view := flush(t, n).ReadView
	if !errors.Is(view.NotReady, node.ErrDiskFull) || !errors.Is(view.NotReady, node.ErrNotReady) {
		t.Errorf("NotReady on a full disk = %v, want %v", view.NotReady, node.ErrDiskFull)
	}
	if err := n.Write(at(5), 1, put("k", "w")); !errors.Is(err, node.ErrDiskFull) {
		t.Errorf("Write on a full disk = %v, want %v", err, node.ErrDiskFull)
	}
	if got := value(t, at(5), view, "k"); got != "v" {
		t.Errorf("k = %q on a full disk, want v", got)
	}
	if got := value(t, at(5), view, "other"); got != "-" {
		t.Errorf("other = %q on a full disk, want the peer's write to be ignored", got)
	}

	n.Apply(at(6), node.DiskSpace{Full: false})
	n.Apply(at(6), node.Received{From: "a", Message: batch})
	out := write(t, n, at(6), put("k", "w"))
	if got := value(t, at(6), out.ReadView, "other") + value(t, at(6), out.ReadView, "k"); got != "1w" {
		t.Errorf("other and k = %q after space was freed, want 1w", got)
	}
}

// With SyncInterval, a write with AckLocal is readable and acknowledged
// immediately. It is not replicated before the sync, which happens when it is
// due or when a client waits for it.
func TestSyncInterval(t *testing.T) {
	start := func() (*node.Node, *memstore.Store) {
		st := bootstrapped(t, "a")
		cfg := config("a")
		cfg.SyncInterval = 100 * time.Millisecond
		n, err := node.New(cfg, st)
		if err != nil {
			t.Fatal(err)
		}
		n.Apply(at(100), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
		n.Prepare(at(100), nil)
		flush(t, n)
		w := put("k", "v")
		w.Ack = node.AckLocal
		w.Request = "first"
		out := write(t, n, at(100), w)
		if len(out.Replies) != 1 || value(t, at(100), out.ReadView, "k") != "v" {
			t.Fatalf("a local write has %d replies and shows %q, want both at once", len(out.Replies), value(t, at(100), out.ReadView, "k"))
		}
		if len(out.Messages) > 0 || !st.Unsynced() {
			t.Fatalf("a local write sends %v with the store unsynced = %v, want nothing and true", out.Messages, st.Unsynced())
		}
		return n, st
	}
	syncDue := later(100, 100*time.Millisecond)

	t.Run("the sync is due", func(t *testing.T) {
		n, st := start()
		if n.NextStep() != syncDue.Mono {
			t.Errorf("NextStep = %v, want %v, when the sync is due", n.NextStep(), syncDue.Mono)
		}
		n.Prepare(later(100, 100*time.Millisecond-1), nil)
		if out := flush(t, n); len(out.Messages) > 0 || !st.Unsynced() {
			t.Errorf("just before the sync %d messages are sent, unsynced = %v; want 0 and true", len(out.Messages), st.Unsynced())
		}
		n.Prepare(syncDue, nil)
		if out := flush(t, n); len(logBatches(out)) != 1 || st.Unsynced() {
			t.Errorf("when the sync is due %d batches are sent, unsynced = %v; want 1 and false", len(logBatches(out)), st.Unsynced())
		}
	})
	t.Run("a client waits", func(t *testing.T) {
		n, st := start()
		w := put("other", "w")
		w.Ack = node.AckAll
		if out := write(t, n, at(100), w); len(logBatches(out)) != 1 || st.Unsynced() {
			t.Errorf("after a write at level all %d batches are sent, unsynced = %v; want 1 and false", len(logBatches(out)), st.Unsynced())
		}
	})
	t.Run("a client waits, and another retries a synced write", func(t *testing.T) {
		n, st := start()
		n.Prepare(syncDue, nil)
		flush(t, n)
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
		flush(t, n)
		if st.Unsynced() {
			t.Error("a write at level all is not synced")
		}
	})
	t.Run("a peer waits", func(t *testing.T) {
		n, st := start()
		n.Apply(at(100), node.Received{From: "b", Message: &gossip.Status{RequestFull: true}})
		n.Prepare(at(100), nil)
		if out := flush(t, n); len(logBatches(out)) != 1 || st.Unsynced() {
			t.Errorf("when a peer asks %d batches are sent, unsynced = %v; want 1 and false", len(logBatches(out)), st.Unsynced())
		}
	})
}

// An entry from a peer is readable before this node syncs it, because the peer
// has already synced it. This node confirms the entry only after its own sync,
// which follows immediately.
func TestRemoteEntriesAreVisibleBeforeSync(t *testing.T) {
	a := open(t, "a", bootstrapped(t, "a"))
	st := bootstrapped(t, "b")
	a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	batch := logBatches(write(t, a, at(10), put("k", "v")))[0]
	b := open(t, "b", st)
	b.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "a", Region: "r"}})
	b.Prepare(at(10), nil)
	flush(t, b) // commits its metadata

	b.Apply(at(10), node.Received{From: "a", Message: batch})
	out := flush(t, b)
	if out.ReadView == nil || value(t, at(10), out.ReadView, "k") != "v" || !st.Unsynced() {
		t.Fatalf("the step that applies the entry has the view %+v and unsynced = %v; want a view with the entry, and true",
			out.ReadView, st.Unsynced())
	}
	if len(out.Messages) > 0 || b.NextStep() > at(10).Mono {
		t.Errorf("before the sync %d messages leave, and the next step is at %v; want none, and at once", len(out.Messages), b.NextStep())
	}
	b.Prepare(at(10), nil)
	flush(t, b)
	if st.Unsynced() {
		t.Error("the next step does not sync")
	}
}
