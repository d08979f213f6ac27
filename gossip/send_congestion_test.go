package gossip_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// shape gives each direction between two regions a queue that drains at rate(from, to) bytes per
// second.
func (n *net) shape(rate func(from, to string) int) {
	const latency = 50 * time.Millisecond
	type direction struct{ from, to string }
	emptyAt := map[direction]time.Duration{}
	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if regionOf(from) == regionOf(to) {
			return 0
		}
		link := direction{from: regionOf(from), to: regionOf(to)}
		transmission := time.Duration(dataBytes(m)) * time.Second / time.Duration(rate(link.from, link.to))
		emptyAt[link] = max(emptyAt[link], n.now.Mono) + transmission
		return emptyAt[link] - n.now.Mono + latency
	}
}

// thinRate is the throughput of a thin link, in bytes per second.
const thinRate = 64_000

func thin(_, _ string) int { return thinRate }

// dataBytes returns the size of the values in m.
func dataBytes(m gossip.Message) (bytes int) {
	var entries []*store.Entry
	switch m := m.(type) {
	case *gossip.Chunk:
		return int(m.Size)
	case *gossip.LogBatch:
		entries = m.Entries
	case *gossip.SnapshotPage:
		entries = m.Entries
	}
	for _, e := range entries {
		bytes += len(e.Value)
	}
	return bytes
}

// crossed returns the size of the values that were sent between regions.
func (n *net) crossed() (bytes int) {
	for _, m := range n.sent {
		if regionOf(m.From) != regionOf(m.To) {
			bytes += dataBytes(m.Message)
		}
	}
	return bytes
}

// burst makes s write count keys with values of size bytes in one step.
func (n *net) burst(s *site, count, size int) {
	for i := range count {
		n.write(s, fmt.Sprint("burst", i), size)
	}
}

// tryBytes is the most that one try of a waiting node can cost: what a thin link carries in 3 s.
const tryBytes = 3 * thinRate

// Whatever a backlog consists of, it crosses a thin link once and without a timeout, and a small
// write overtakes it. Both backlogs last longer than Config.FetchPatience, and the long one has two
// tries.
func TestBacklogCrossesOnce(t *testing.T) {
	for name, create := range map[string]func(n *net, a *site, bytes int){
		"pushes":        func(n *net, a *site, bytes int) { n.burst(a, bytes/4096, 4096) },
		"large entries": func(n *net, a *site, bytes int) { n.burst(a, bytes/32768, 32768) },
		"chunks":        func(n *net, a *site, bytes int) { n.writeLarge(a, "large", bytes/store.ChunkBytes) },
		"pulls": func(n *net, a *site, bytes int) {
			n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return regionOf(from) != regionOf(to) }
			n.burst(a, bytes/4096, 4096)
			n.run(10 * time.Second)
			n.lose = nil
			n.sent = nil
		},
	} {
		for _, tt := range []struct {
			length       string
			bytes, tries int
		}{
			{length: "8 s", bytes: 32 * store.ChunkBytes},
			{length: "41 s", bytes: 160 * store.ChunkBytes, tries: 2},
		} {
			t.Run(name+" for "+tt.length, func(t *testing.T) {
				n := newNet(t, gossip.DefaultConfig())
				n.shape(thin)
				n.form("a1", "a2", "b1", "b2", "b3")
				n.run(5 * time.Second) // the tiebreaker of region a becomes its relay
				create(n, n.sites[0], tt.bytes)
				n.checkDrains(n.sites[0], tt.bytes, tt.tries)
			})
		}
	}
}

// checkDrains lets a backlog of the site a cross a thin link. It may exceed its size by the given
// number of tries. The first request of a try may time out, because its node has not measured the
// queue that the response waits in.
func (n *net) checkDrains(a *site, backlog, tries int) {
	n.t.Helper()
	n.run(5 * time.Second)
	for _, s := range n.sites {
		s.replica.events = nil
	}
	small := n.write(a, "small", 10)
	n.run(1500 * time.Millisecond)
	for _, s := range n.sites {
		if s.replica.entries[small.Key] == nil {
			n.t.Errorf("%s lacks the small write after 1.5s", s.peer.ID)
		}
	}
	want := backlog + tries*tryBytes
	n.run(time.Duration(want) * time.Second / thinRate)
	n.checkCoveredByAll(a.origin, small.Seq)
	if got := n.crossed(); got > want+backlog*3/100 {
		n.t.Errorf("%d bytes crossed, want at most %d", got, want)
	}
	for _, s := range n.sites {
		if got := s.replica.count("pull_timed_out") + s.replica.count("fetch_failed"); got > tries {
			n.t.Errorf("%d requests of %s timed out on a link that was delivering", got, s.peer.ID)
		}
	}
}

func TestOnlyLostBatchesAreSentAgain(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.shape(thin)
	n.form("a1", "b1")
	a := n.sites[0]
	var batches, lost int
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		if !isLogBatch(m) {
			return false
		}
		batches++
		if batches%10 != 0 {
			return false
		}
		lost += dataBytes(m)
		return true
	}
	const writes, size = 200, 4000
	n.burst(a, writes, size)
	n.run(20 * time.Second)
	n.checkCoveredByAll(a.origin, writes)
	if lost == 0 {
		t.Fatal("no batch was lost")
	}
	if got, want := n.crossed(), writes*size+lost; got != want {
		t.Errorf("%d bytes were sent and %d of them lost, want %d sent", got, lost, want)
	}
}

// A link that delivers, but too slowly, must not hold writes back while another path is free.
func TestBacklogTakesADetour(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.shape(func(from, to string) int {
		if from == "a" && to == "b" {
			return 16_000
		}
		return 10_000_000
	})
	n.form("a1", "b1", "c1")
	a := n.sites[0]
	n.run(time.Second)
	n.burst(a, 500, 4000) // 125 s on the direct link
	n.run(15 * time.Second)
	n.checkCoveredByAll(a.origin, 500)
	n.run(10 * time.Second)
	n.writeLarge(a, "large", 120)
	n.run(15 * time.Second)
	n.checkCoveredByAll(a.origin, 501)
}

func TestPullTriesEverySource(t *testing.T) {
	for _, working := range []store.NodeID{"b1", "c1", "d1", "e1"} {
		n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "c1", "d1", "e1")
		n.lose = func(from, to store.NodeID, m gossip.Message) bool {
			batch, ok := m.(*gossip.LogBatch)
			return ok && to == "a1" && (from != working || batch.Kind != gossip.PulledBatch)
		}
		writer := n.sites[1]
		n.write(writer, "k", 10)
		n.run(10 * time.Second)
		n.checkCoveredByAll(writer.origin, 1)
	}
}

func TestCancelEmptiesTheBacklog(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
	a := n.sites[0]
	n.burst(a, 100, 4000)
	n.run(time.Second)
	n.lose = isolate("b1")
	upload := store.Upload{Boot: 1}
	for i := range int64(3 * gossip.MaxPieces) {
		n.deliver("b1", "a1", &gossip.Fetch{Pieces: []gossip.Piece{{Upload: upload, Offset: i, Size: 1}}})
	}
	n.deliver("b1", "a1", &gossip.Pull{
		From: store.VersionVector{{Origin: a.origin, Seq: 10}},
		Held: [][]gossip.Span{{{From: 20, Through: 50}}},
	})
	n.deliver("b1", "a1", &gossip.SnapshotRequest{Number: 7, Limit: 1 << 20})
	want := gossip.Backlog{
		Writes:   60,                   // rows 11 to 100, except the 30 that b1 holds
		Chunks:   2 * gossip.MaxPieces, // the most that a node queues for one peer
		Snapshot: true,
	}
	if got := a.Links()[0].Backlog; got != want {
		t.Errorf("the backlog is %+v, want %+v", got, want)
	}
	for _, cancel := range []*gossip.Cancel{{Origin: a.origin}, {Upload: upload}, {Snapshot: 7}} {
		n.deliver("b1", "a1", cancel)
	}
	if got := a.Links()[0].Backlog; got != (gossip.Backlog{}) {
		t.Errorf("the backlog is %+v after it was canceled", got)
	}
}

func TestIdleNodesSendNoMarks(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.shape(thin)
	n.form("a1", "a2", "b1", "b2")
	n.burst(n.sites[0], 100, 4000)
	n.run(15 * time.Second)
	n.sent = nil
	n.run(30 * time.Second)
	for _, m := range n.sent {
		switch m.Message.(type) {
		case *gossip.Mark, *gossip.Echo, *gossip.Fetching, *gossip.Pull:
			t.Fatalf("%s sent %T to %s long after the last write", m.From, m.Message, m.To)
		}
	}
}

// A backlog of many writes to a few keys costs little more than their current values, even if the
// batch that has one of those values is lost.
func TestOverwrittenValuesCrossOnce(t *testing.T) {
	const keys, size, writes = 10, 10_000, 500
	for _, lost := range []int{0, 3} { // the number of the batch that is lost, or 0 for none
		n := newNet(t, gossip.DefaultConfig())
		n.shape(thin)
		n.form("a1", "b1", "b2")
		a := n.sites[0]
		batches := 0
		n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
			if from != "a1" || !isLogBatch(m) {
				return false
			}
			batches++
			return batches == lost
		}
		for i := range writes {
			n.write(a, fmt.Sprint(i%keys), size)
		}
		n.run(10 * time.Second)
		n.checkCoveredByAll(a.origin, writes)
		for _, s := range n.sites[1:] {
			n.checkEqual(s, a)
		}
		if got, most := n.crossed(), (keys+lost)*size; got > most {
			t.Errorf("%d bytes of values crossed, want at most %d", got, most)
		}
	}
}

func TestStubIsNeverStored(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	old := n.write(a, "k", 10)
	n.settle()
	e := n.write(a, "k", 10)
	n.deliver("a1", "b1", &gossip.LogBatch{
		Origin:  a.origin,
		From:    1,
		Rows:    []gossip.BatchRow{{Timestamp: e.Version.Timestamp}},
		Entries: []*store.Entry{{Key: e.Key, Version: e.Version, Seq: 2}},
		Stubs:   []int{0},
	})
	n.checkCovered(b, a.origin, 1)
	if got := b.replica.entries[e.Key]; got != old {
		t.Errorf("b1 has %v after a stub for a write that it lacks, want %v", got, old)
	}
}

// Small writes keep overtaking although each of them leaves another gap at the relay.
func TestSmallWritesOvertakeUnderLastingOverload(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.shape(thin)
	n.form("a1", "b1")
	a, b := n.sites[0], n.sites[1]
	var small *store.Entry
	for i := range 2 * gossip.MaxSpans {
		n.write(a, fmt.Sprint("large", i), 8000)
		small = n.write(a, fmt.Sprint("small", i), 10)
		n.run(30 * time.Millisecond)
	}
	n.run(time.Second)
	if b.replica.entries[small.Key] == nil {
		t.Error("the last small write has not arrived after 1s")
	}
	n.run(time.Minute)
	n.checkCoveredByAll(a.origin, small.Seq)
}

func TestValueCrossesOnceWithoutTheRelay(t *testing.T) {
	const chunks, tries = 160, 2
	n := newNet(t, gossip.DefaultConfig())
	n.shape(thin)
	n.form("a1", "b1", "b2", "b3", "b4")
	n.run(time.Second)
	a := n.sites[0]
	relay := relayOf(n, a)
	n.run(time.Second)
	relay.SetReadOnly(true)
	n.writeLarge(a, "large", chunks)
	n.run(55 * time.Second)
	most := chunks*115/100 + tries*tryBytes/store.ChunkBytes
	if got := n.crossed() / store.ChunkBytes; got < chunks || got > most {
		t.Errorf("%d chunks crossed, want %d to %d", got, chunks, most)
	}
}

// Values that wait for their turn on a slow link have not stalled.
func TestSnapshotWaitsForQueuedValues(t *testing.T) {
	n := newCollected(t, gcConfig(), 1, "a1", "a2")
	for i := range 200 {
		n.writeLarge(n.sites[0], fmt.Sprint("large", i), 1)
	}
	n.run(10 * time.Second)
	n.shape(thin)
	b := n.join("b1")
	n.run(65 * time.Second)
	if !b.hasSnapshot() {
		t.Error("the snapshot is not installed")
	}
	n.checkEvents(b, "snapshot_restarted", 0)
}

// The later batches of a backlog have stubs for the entries of the first, and are useless if that
// one is lost.
func TestPullIsRepeatedAtOnceIfStubsCannotBeFilled(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxBatchRows = 2
	n := newNet(t, cfg, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseLogBatches
	for range 6 {
		n.write(a, "k", 10)
		n.settle()
	}
	pulled := 0
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		batch, isBatch := m.(*gossip.LogBatch)
		if isBatch && batch.Kind == gossip.PulledBatch {
			pulled++
			return pulled == 1
		}
		return false
	}
	for i := 0; pulled == 0 && i < 1000; i++ {
		n.run(10 * time.Millisecond)
	}
	n.run(cfg.UnknownRTT)
	n.checkCovered(b, a.origin, 6)
}

// The entry that b1 lacks came with a row of another origin, which b1 has not applied. Its new pull
// reaches the sender before the echo that confirms the useless batch.
func TestBatchWithUnfilledStubIsSentAgainAtOnce(t *testing.T) {
	const oneWay = 50 * time.Millisecond
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "b1")
	first, second, b := n.sites[0], n.sites[1], n.sites[2]
	n.lose = isolate("b1")
	n.write(first, "k", 10)
	n.settle()
	n.write(second, "k", 10)
	last := n.write(second, "enough to load the window", 4000)
	n.settle()

	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if _, isEcho := m.(*gossip.Echo); isEcho {
			return oneWay + timeStep
		}
		return wanDelay(oneWay)(from, to, m)
	}
	sentStub := false
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		batch, isBatch := m.(*gossip.LogBatch)
		sentStub = sentStub || (isBatch && len(batch.Stubs) > 0)
		return partition("a1", "b1")(from, to, m) || (isBatch && (batch.Origin == first.origin || !sentStub))
	}
	n.until("a batch has a stub", func() bool { return sentStub })
	n.run(4 * oneWay)
	n.checkCovered(b, second.origin, last.Seq)
}

// The writer does not give up on a relay from which it is receiving data, even if nothing arrives
// in the other direction.
func TestRowsStuckOnTheWayToTheRelayGoToItsNeighbor(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2", "b3")
	a := n.sites[0]
	relay := relayOf(n, a)
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return from == "a1" && to == relay.origin.Node }
	n.write(relay, "long to transmit", 60_000)
	e := n.write(a, "k", 8000)
	n.run(8 * time.Second)
	n.checkCoveredByAll(a.origin, e.Seq)
}

// Only the link between two nodes of one region is thin. Its rows keep arriving in order, and no
// node announces a fetch.
func TestTrickleDoesNotPostponeAPullForever(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	var emptyAt time.Duration
	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if from != "a1" || to != "a2" {
			return 0
		}
		emptyAt = max(emptyAt, n.now.Mono) + time.Duration(dataBytes(m))*time.Second/thinRate
		return emptyAt - n.now.Mono
	}
	n.form("a1", "a2", "a3")
	n.run(time.Second)
	a := n.sites[0]
	const writes = 500 // they take 31 s on the thin link
	for i := range writes {
		n.write(a, fmt.Sprint(i), 4000)
		n.settle()
	}
	n.run(12 * time.Second)
	n.checkCoveredByAll(a.origin, writes)
}
