package transport_test

import (
	"context"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/server/internal/transport"
	"hearsay/node/wan"
	"hearsay/store"
)

func TestDelay(t *testing.T) {
	const oneWay = 30 * time.Millisecond
	a, b, _ := delayedPair(t, 2*oneWay, noChange)
	for from, to := range map[*node]*node{a: b, b: a} {
		begun := time.Now()
		from.send(to.id, pull(0))
		to.awaitMessages(t, from.id, 1)
		if took := time.Since(begun); took < oneWay {
			t.Errorf("from %s to %s took %v, want at least %v", from.id, to.id, took, oneWay)
		}
	}
}

// Jitter does not reorder a stream. The delays of messages overlap: if they were added up, the test
// would time out.
func TestOrderUnderDelay(t *testing.T) {
	a, b, _ := delayedPair(t, 60*time.Millisecond, noChange)
	const n = 1000
	for i := range n {
		a.send("b", pull(i))
	}
	wantOrder(t, b.awaitMessages(t, "a", n))
}

func TestCutOfOneDirection(t *testing.T) {
	a, b, network := delayedPair(t, 10*time.Millisecond, noChange)
	cut(network, "east", "west")
	a.send("b", pull(0), pull(1))
	for i := range 3 { // each takes as long as a message from a would
		b.send("a", pull(i))
		wantOrder(t, a.awaitMessages(t, "b", i+1))
	}
	if got := b.messages("a"); len(got) != 0 {
		t.Fatalf("%d messages crossed the partition", len(got))
	}
	network.SetFaults(nil)
	wantOrder(t, b.awaitMessages(t, "a", 2))
	a.wantDowns(t, 0)
	b.wantDowns(t, 0)
}

// A stream breaks if its far end is silent, even if the connection stays.
func TestIdleTimeout(t *testing.T) {
	a, b, network := delayedPair(t, 2*time.Millisecond, func(cfg *transport.Config) {
		cfg.IdleTimeout = 300 * time.Millisecond
	})
	cut(network, "east", "west")
	a.await(t, "the stream from a to break", func() bool { return a.downs == 1 })
	network.SetFaults(nil)
	a.awaitUp(t, "b")
	b.awaitUp(t, "a")
}

// Heartbeats keep an idle stream up for several idle timeouts.
func TestHeartbeats(t *testing.T) {
	a, b := pair(t, func(cfg *transport.Config) { cfg.IdleTimeout = 2 * time.Second })
	awaitHeartbeats(t, b, 12)
	a.wantDowns(t, 0)
	b.wantDowns(t, 0)
	if got := b.messages("a"); len(got) != 0 {
		t.Errorf("heartbeats reached the inbox: %v", got)
	}
}

// awaitHeartbeats waits until n has received count more heartbeats.
func awaitHeartbeats(t *testing.T, n *node, count uint64) {
	t.Helper()
	const heartbeat = 15 // bytes
	begun := n.Stats().BytesIn.Load()
	if !eventually(func() bool { return n.Stats().BytesIn.Load()-begun >= count*heartbeat }) {
		t.Fatalf("%s has received fewer than %d heartbeats", n.id, count)
	}
}

func TestQueueBound(t *testing.T) {
	const limit = 1000
	a, b, network := delayedPair(t, 2*time.Millisecond, func(cfg *transport.Config) { cfg.QueueBytes = limit })
	cut(network, "east", "west")

	sent := 0
	for a.Stats().Dropped.Load() == 0 {
		if sent > limit {
			t.Fatal("no status was dropped from a full queue")
		}
		a.send("b", &gossip.Status{Hash: 1})
		sent++
	}
	a.send("b", &gossip.Status{Hash: 1})
	if got := a.Stats(); got.Dropped.Load() != 2 || got.Resets.Load() != 0 {
		t.Fatalf("%d dropped and %d resets after %d statuses, want 2 and 0", got.Dropped.Load(), got.Resets.Load(), sent+1)
	}
	a.send("b", logBatch(100), logBatch(100))
	a.await(t, "the full stream to break", func() bool { return a.downs == 1 })
	if got := a.Stats(); got.Resets.Load() != 1 || got.Undelivered.Load() != 1 {
		t.Errorf("%d resets and %d undelivered, want one each", got.Resets.Load(), got.Undelivered.Load())
	}
	network.SetFaults(nil)
	a.await(t, "b to be up again", func() bool { return a.ups == 2 })
	a.send("b", pull(0))
	b.await(t, "the new stream's message", func() bool { return len(b.got["a"]) > 0 })
	for _, m := range b.messages("a") {
		if _, ok := m.(*gossip.Pull); !ok {
			t.Errorf("%T of the broken stream arrived on the new one", m)
		}
	}
}

func TestOversized(t *testing.T) {
	const limit, size = 1000, 1 << 20
	a, b, network := delayedPair(t, 2*time.Millisecond, func(cfg *transport.Config) { cfg.QueueBytes = limit })
	a.send("b", logBatch(size))
	b.await(t, "all bytes of a large message", func() bool { return b.bytes >= size })

	cut(network, "east", "west")
	a.send("b", pull(0), logBatch(size))
	a.await(t, "the stream to break for a large message behind another", func() bool { return a.downs == 1 })
	if got := a.Stats().Resets.Load(); got != 1 {
		t.Errorf("%d resets, want 1", got)
	}
}

// After a partition each side considers the other dead, and memberlist by itself would stay
// divided. No node has a seed on the other side.
func TestHealedPartition(t *testing.T) {
	network := twoRegions(t, 2*time.Millisecond)
	openIn := func(id store.NodeID, region string, seeds ...string) *node {
		cfg := config(id, seeds...)
		cfg.WAN = network
		cfg.Region = region
		cfg.ProbeInterval = 100 * time.Millisecond
		cfg.ProbeTimeout = 50 * time.Millisecond
		cfg.DialTimeout = 500 * time.Millisecond
		cfg.IdleTimeout = 500 * time.Millisecond
		cfg.ReconnectInterval = time.Second
		return open(t, cfg)
	}
	e1, w1 := openIn("e1", "east"), openIn("w1", "west")
	nodes := []*node{
		e1, openIn("e2", "east", e1.Addr()), openIn("e3", "east", e1.Addr()),
		w1, openIn("w2", "west", w1.Addr()), openIn("w3", "west", w1.Addr()),
	}
	bridge := openIn("m", "east", e1.Addr(), w1.Addr())
	for _, n := range append(nodes, bridge) {
		awaitMembers(t, n, 6)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := bridge.Leave(ctx); err != nil {
		t.Fatal(err)
	}
	awaitConnected := func() {
		t.Helper()
		for _, n := range nodes {
			awaitMembers(t, n, 5)
			n.await(t, "five streams", func() bool { return len(n.up) == 5 })
		}
	}
	awaitConnected()

	network.SetFaults([]wan.Fault{{From: []string{"east"}, Cut: true}, {To: []string{"east"}, Cut: true}})
	for _, n := range nodes {
		awaitMembers(t, n, 2)
		n.await(t, "the far streams to break", func() bool { return len(n.up) == 2 })
	}
	// Wait until memberlist stops gossiping to dead nodes, because until then it may heal the
	// partition itself. In each third of the idle timeout, e1 gets a heartbeat on both streams of
	// each of its two peers.
	const intervals, heartbeatsPerInterval = 4, 4
	awaitHeartbeats(t, e1, intervals*heartbeatsPerInterval)
	network.SetFaults(nil)
	awaitConnected()
}
