package node_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

// Value, metadata, expiration and deletion win or lose together, in whatever order entries arrive.
func TestOlderWriteNeverShowsThrough(t *testing.T) {
	older := put("k", "older")
	older.Metadata = []byte("{}")
	older.Expires = 300
	for _, tt := range []struct {
		name  string
		newer func(w *node.Write)
		want  string // at 100 s
	}{
		{"a put without expiration", func(w *node.Write) { w.Expires = 0 }, "newer"},
		{"a put that expired", func(w *node.Write) { w.Expires = 100 }, absent},
		{"a deletion", func(w *node.Write) { *w = node.Write{Key: w.Key, Delete: true} }, absent},
	} {
		t.Run(tt.name, func(t *testing.T) {
			newer := put("k", "newer")
			tt.newer(&newer)
			a := open(t, "a", bootstrapped(t, "a"))
			b := open(t, "b", bootstrapped(t, "b"))
			a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "x"}})
			b.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "x"}})
			first := logBatches(write(t, a, at(10), older))[0]
			second := logBatches(write(t, b, at(20), newer))[0]
			for _, arrivals := range [][]*gossip.LogBatch{{first, second}, {second, first}, {first, second, first}} {
				c := open(t, "c", bootstrapped(t, "c"))
				c.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "x"}})
				commit(t, c)
				for _, batch := range arrivals {
					c.Apply(at(100), node.Received{From: batch.Origin.Node, Message: batch})
				}
				view := commit(t, c).ReadView
				if got := value(t, at(100), view, "k"); got != tt.want {
					t.Errorf("k = %q after %d batches, the first of %s, want %q", got, len(arrivals), arrivals[0].Origin.Node, tt.want)
				}
				e, err := view.Entries.Get(key("k"))
				if err != nil {
					t.Fatal(err)
				}
				if want := second.Entries[0].Version; e.Version != want {
					t.Errorf("the entry has the version %v, want that of the newer write, %v", e.Version, want)
				}
				if e.Metadata != nil {
					t.Errorf("the entry has the metadata %s of the older write", e.Metadata)
				}
				if e.Expires != newer.Expires {
					t.Errorf("the entry expires at %d, want %d as the newer write", e.Expires, newer.Expires)
				}

				// An expiration is not a write, so nothing is logged or sent.
				before := c.VersionVector()
				if batches := logBatches(step(t, c, at(400))); len(batches) > 0 {
					t.Errorf("c sends %d batches after the expiration, want none", len(batches))
				}
				if after := c.VersionVector(); !before.Covers(after) {
					t.Errorf("the expiration advanced the version vector from %v to %v", before, after)
				}
			}
		})
	}
}

// After a crash, a node with a clock that was set back takes no writes until the clock has passed
// all timestamps that the node may have closed.
func TestRestartWaitsForClockBound(t *testing.T) {
	st := memstore.New()
	n := open(t, "a", st)
	for s := range int64(20) { // every step closes a later timestamp
		step(t, n, at(100+s))
	}
	closed := step(t, n, at(120)).ReadView.Resolved
	if closed.Compare(timestamp(119)) < 0 {
		t.Fatalf("Resolved = %v at 120 s, want at least 119 s", closed)
	}
	n = open(t, "a", st)
	if err := n.Write(at(115), 1, put("k", "v")); !errors.Is(err, node.ErrNotReady) {
		t.Errorf("Write with the clock 5 s back = %v, want ErrNotReady", err)
	}
	commit(t, n)
	if got := write(t, n, at(122), put("k", "v")).Replies[0].Version.Timestamp; got.Compare(closed) <= 0 {
		t.Errorf("write has %v, want it above %v, which was closed", got, closed)
	}
}

// Every member had the entries at or below the stable timestamp, and may have garbage collected
// them. A late copy is therefore dropped, but its row still advances the version vector.
func TestLateEntryBelowStableIsDropped(t *testing.T) {
	var dropped int
	cfg := config("a")
	cfg.Bootstrap = true
	cfg.Gossip.Sweep = 100
	cfg.Gossip.GCMinAge = 10 * time.Second
	cfg.Gossip.GCStep = time.Second
	cfg.Observe = func(e node.Event) {
		if _, late := e.(node.LateEntryDropped); late {
			dropped++
		}
	}
	n, err := node.New(cfg, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	from := store.Origin{Node: "x", Incarnation: store.Incarnation{Start: timestamp(50)}}

	step(t, n, at(59))
	n.Apply(at(60), node.Received{From: "x", Message: singleWrite(from, 1, timestamp(50), "early")})
	for s := range int64(40) { // the stable timestamp follows the clock at a distance of GCMinAge
		step(t, n, at(61+s))
	}
	n.Apply(at(101), node.Received{From: "x", Message: singleWrite(from, 2, timestamp(51), "late")})
	n.Apply(at(101), node.Received{From: "x", Message: singleWrite(from, 3, timestamp(100), "recent")})
	view := commit(t, n).ReadView
	if view.Stable.Compare(timestamp(51)) < 0 || view.Stable.Compare(timestamp(100)) >= 0 {
		t.Fatalf("the stable timestamp is %v, want it between 51 and 100 s", view.Stable)
	}
	for name, want := range map[string]string{"early": "early", "late": absent, "recent": "recent"} {
		if got := value(t, at(101), view, name); got != want {
			t.Errorf("%s = %q with the stable timestamp at %v, want %q", name, got, view.Stable, want)
		}
	}
	if got := view.Vector.At(from); got != 3 {
		t.Errorf("the version vector is at %d, want 3", got)
	}
	if dropped != 1 {
		t.Errorf("%d entries were dropped, want 1", dropped)
	}

	// The late row has no entry to send, so the node serves only a pull that starts after it.
	n.Apply(at(102), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	for seq, want := range map[uint64]int{1: 0, 2: 1} {
		n.Apply(at(102), node.Received{From: "b", Message: &gossip.Pull{From: store.VersionVector{{Origin: from, Seq: seq}}}})
		if batches := logBatches(commit(t, n)); len(batches) != want {
			t.Errorf("%d batches for a pull of the rows after %d, want %d", len(batches), seq, want)
		}
	}
}

func TestViewsListChangesOfSystemEntries(t *testing.T) {
	system := store.Key{Namespace: store.SystemPrefix + "namespaces", Name: "id"}
	a := open(t, "a", bootstrapped(t, "a"))
	b := open(t, "b", bootstrapped(t, "b"))
	a.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	for i, tt := range []struct {
		write node.Write
		want  []store.Key
	}{
		{put("k", "v"), nil},
		{node.Write{Key: system}, []store.Key{system}},
		{node.Write{Key: key("k"), Delete: true}, nil},
		{node.Write{Key: system, Delete: true}, []store.Key{system}},
	} {
		now := at(10 + int64(i))
		out := write(t, a, now, tt.write)
		b.Apply(now, node.Received{From: "a", Message: logBatches(out)[0]})
		writer := out.ReadView.SystemChanges
		peer := commit(t, b).ReadView.SystemChanges
		if !slices.Equal(writer, tt.want) || !slices.Equal(peer, tt.want) {
			t.Errorf("after write %d the writer lists the changes %v and its peer %v, want %v", i, writer, peer, tt.want)
		}
	}
}
