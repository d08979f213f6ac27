package gossip_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// A read-only node applies nothing, pulls nothing, and gets nothing from relays. Later it gets all
// that it missed.
func TestReadOnlyNodeCatchesUpLater(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "b1")
	a, readOnly := n.sites[0], n.sites[1]
	n.write(a, "k", 10)
	n.run(time.Second)
	n.covers(readOnly, a.origin, 1)

	readOnly.SetReadOnly(true)
	n.sent = nil
	for range 5 {
		n.write(a, "k", 10)
		n.run(time.Second)
	}
	n.covers(readOnly, a.origin, 1)
	n.covers(n.sites[2], a.origin, 6)
	for _, m := range n.sent {
		if _, pulls := m.Message.(*gossip.Pull); pulls && m.From == readOnly.peer.ID {
			t.Fatal("the read-only node pulls")
		}
	}
	if next := readOnly.NextTick(); next <= n.now.Mono {
		t.Errorf("NextTick of the read-only node = %v at %v: its driver never sleeps", next, n.now.Mono)
	}

	readOnly.SetReadOnly(false)
	n.run(time.Second)
	n.covers(readOnly, a.origin, 6)
}

// Writers wait for a read-only node. They ask for a confirmation rarely, because it may stay
// read-only for hours.
func TestReadOnlyNodeIsAskedRarely(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "a4", "a5", "a6")
	readOnly := n.sites[0]
	readOnly.SetReadOnly(true)
	for _, s := range n.sites[1:] {
		n.write(s, string(s.peer.ID), 10)
	}
	n.run(5 * time.Second)
	n.sent = nil
	const span = time.Minute
	n.run(span)
	asked := 0
	most := len(n.sites) * int(span/(32*n.cfg.StatusInterval))
	for _, m := range n.sent {
		if s, ok := m.Message.(*gossip.Status); ok && s.RequestAnswer && m.To == readOnly.peer.ID {
			asked++
		}
	}
	if asked == 0 || asked > most {
		t.Errorf("a read-only node was asked %d times in %v for a confirmation, want 1 to %d", asked, span, most)
	}
}

// A read-only node fetches no chunks of large values either.
func TestReadOnlyNodeFetchesNothing(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2")
	readOnly := n.sites[1]
	readOnly.SetReadOnly(true)
	manifest := &store.Manifest{Upload: store.Upload{Boot: 1, Number: 1}, Size: 10, ChunkBytes: 10, Hashes: make([]store.Hash, 1)}
	offer := &gossip.Offer{Manifest: manifest}
	n.deliver("a1", "a2", offer)
	n.sent = nil
	n.run(time.Second)
	for _, m := range n.sent {
		if _, fetches := m.Message.(*gossip.Fetch); fetches {
			t.Fatal("the read-only node fetches an offered upload")
		}
	}
	readOnly.SetReadOnly(false)
	n.deliver("a1", "a2", offer)
	n.run(20 * time.Millisecond)
	fetched := false
	for _, m := range n.sent {
		_, fetches := m.Message.(*gossip.Fetch)
		fetched = fetched || fetches
	}
	if !fetched {
		t.Error("a writable node does not fetch an offered upload")
	}
}
