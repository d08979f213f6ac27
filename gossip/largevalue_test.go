package gossip_test

import (
	"strconv"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// loseChunks is a net.lose that drops every chunk, including the responses to probes.
func loseChunks(_, _ store.NodeID, m gossip.Message) bool {
	_, isChunk := m.(*gossip.Chunk)
	return isChunk
}

// An incomplete large value holds back the version vector, but later writes are still visible.
func TestLargeValueHoldsBackOnlyTheVector(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseChunks
	value := n.writeLarge(a, "large", 3)
	small := n.write(a, "small", 10)
	n.run(time.Second)
	if got := b.replica.vector.At(a.origin); got != 0 {
		t.Errorf("the version vector has %d writes with an incomplete value, want 0", got)
	}
	if b.replica.entries[small.Key] != small {
		t.Error("b does not show the small write that follows the incomplete value")
	}
	if b.replica.entries[value.Key] != nil {
		t.Error("b shows the incomplete value")
	}
	if late := a.replica.count("relay_timed_out"); late > 0 {
		t.Errorf("the relay timed out %d times for a value in flight", late)
	}
	n.lose = nil
	n.run(30 * time.Second)
	n.checkCovered(b, a.origin, 2)
	if b.replica.entries[value.Key] != value {
		t.Error("b does not show the large value after its chunks have arrived")
	}
}

// Two values of one key are complete in the same step, and the older one may come last. Its chunks
// must be dropped.
func TestChunksOfAnOlderValueAreDropped(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseAll
	values := []*store.Entry{n.writeLarge(a, "k", 2), n.writeLarge(a, "k", 2)}
	deliverChunk := func(i int) {
		for _, e := range values {
			offset, size := e.Manifest.Chunk(i)
			piece := gossip.Piece{Upload: e.Manifest.Upload, Offset: offset, Size: size, Hash: e.Manifest.Hashes[i]}
			n.deliver("a1", "a2", &gossip.Chunk{Piece: piece})
		}
	}
	for _, e := range []*store.Entry{values[1], values[0]} {
		n.deliver("a1", "a2", &gossip.Offer{Manifest: e.Manifest})
	}
	deliverChunk(0)
	for _, e := range values {
		n.deliver("a1", "a2", logBatch(e))
	}
	deliverChunk(1)
	n.settle()
	older, newer := values[0], values[1]
	if got := b.UnusedUploads(); len(got) != 1 || got[0] != older.Manifest.Upload {
		t.Errorf("UnusedUploads = %v, want only %v", got, older.Manifest.Upload)
	}
	if got := b.replica.entries[newer.Key]; got != newer {
		t.Errorf("b shows %v, want the newer value", got)
	}
}

// A node may lose patience with its region's relay, and fetch a value from another region. It gets
// the rest from the relay once the relay has the value.
func TestFetchSwitchesToLocalPeer(t *testing.T) {
	const chunks = 40
	cfg := gossip.DefaultConfig()
	cfg.FetchPatience = time.Second
	n := newNet(t, cfg)
	crossed := map[store.NodeID]int{}
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		_, fetching := m.(*gossip.Fetching)
		return fetching
	}
	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if from != "a1" {
			return 0
		}
		if c, chunk := m.(*gossip.Chunk); chunk && !c.IsProbe() {
			crossed[to]++
		}
		return 200 * time.Millisecond
	}
	n.form("a1", "b1", "b2")
	value := n.writeLarge(n.sites[0], "large", chunks)
	n.run(2500 * time.Millisecond)
	for _, s := range n.sites[1:] {
		if s.replica.entries[value.Key] != value {
			t.Errorf("%s does not show the value when its relay had time to fetch it", s.peer.ID)
		}
	}
	fewer := min(crossed["b1"], crossed["b2"])
	more := max(crossed["b1"], crossed["b2"])
	if more != chunks {
		t.Errorf("the relay fetched %d chunks from the other region, want all %d", more, chunks)
	}
	if fewer == 0 || fewer == chunks {
		t.Errorf("the other node fetched %d of %d chunks from the other region, want only some", fewer, chunks)
	}
}

// The value is late on its way from a1, and the try leads to c1, whose chunks never arrive.
func TestValueStillComesFromItsSourceDuringATry(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.DetourAfter = time.Second
	n := newNet(t, cfg)
	cancels := map[store.NodeID]int{}
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if cancel, ok := m.(*gossip.Cancel); ok && from == "b1" && cancel.Upload != (store.Upload{}) {
			cancels[to]++
		}
		return from == "c1" && loseChunks(from, to, m)
	}
	n.delay = func(from, to store.NodeID, m gossip.Message) time.Duration {
		if from == "a1" && to == "b1" && loseChunks(from, to, m) {
			return 2 * time.Second
		}
		return 0
	}
	n.form("a1", "b1", "c1")
	b := n.sites[1]
	value := n.writeLarge(n.sites[0], "large", 2)
	n.run(1800 * time.Millisecond)
	if tries := b.replica.count("detour_tried"); tries != 1 || len(cancels) > 0 {
		t.Fatalf("b1 has begun %d tries and sent the cancels %v, want one try and no cancel", tries, cancels)
	}
	n.run(500 * time.Millisecond)
	if b.replica.entries[value.Key] != value || cancels["c1"] != 1 {
		t.Errorf("b1 shows %v and has sent the cancels %v, want the value and one for c1", b.replica.entries[value.Key], cancels)
	}
}

// The chunks requested of a peer never exceed MaxPieces.
func TestFetchesAreBounded(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg, "a1", "b1")
	n.lose = loseChunks
	for i := range 10 {
		n.writeLarge(n.sites[0], string(rune('a'+i)), 100)
	}
	n.run(time.Second)
	if got, want := n.chunksSent(), gossip.MaxPieces; got != want {
		t.Errorf("%d chunks were requested, want %d", got, want)
	}
}

// A node downloads at most MaxDownloads values at once, and the rest later.
func TestDownloadsAreBounded(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxDownloads = 3
	cfg.MaxBatchRows = 1
	n := newNet(t, cfg, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseChunks
	for i := range 8 {
		n.writeLarge(a, string(rune('a'+i)), 1)
		n.run(50 * time.Millisecond)
	}
	downloading := 0
	for _, e := range n.wrote {
		if e.Manifest != nil && b.Downloading(e.Manifest.Upload) {
			downloading++
		}
	}
	if downloading != cfg.MaxDownloads {
		t.Errorf("%d values are downloading, want the bound of %d", downloading, cfg.MaxDownloads)
	}
	n.lose = nil
	n.run(60 * time.Second)
	if got := b.replica.vector.At(a.origin); got != 8 {
		t.Errorf("the version vector has %d writes once chunks come, want all 8", got)
	}
}

// A value above a gap arrives again in order, and is still one download.
func TestValueThatComesTwiceIsDownloadedOnce(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxDownloads = 2
	n := newNet(t, cfg, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseAll
	n.write(a, "small", 10)
	deliverRow := func(what string, e *store.Entry) {
		t.Helper()
		n.deliver("a1", "b1", logBatch(e))
		n.settle()
		if !b.Downloading(e.Manifest.Upload) {
			t.Errorf("%s is not downloading, though there is room", what)
		}
	}
	first := n.writeLarge(a, "first", 2)
	deliverRow("the first value", first)
	deliverRow("the repeated first value", first)
	deliverRow("the second value", n.writeLarge(a, "second", 2))
}

// No node writes one upload under two keys, but a peer may claim it.
func TestOneUploadUnderTwoKeys(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "b2")
	a := n.sites[0]
	n.lose = loseChunks
	first, second := n.writeLarge(a, "first", 1), n.writeLarge(a, "second", 1)
	second.Manifest = first.Manifest
	n.run(time.Second) // a relay forwards both rows
	n.lose = nil
	n.run(30 * time.Second)
	for _, s := range n.sites[1:] {
		n.checkCovered(s, a.origin, 2)
	}
}

// All downloads of a node have lost their source. The node must move on to the values that
// superseded them.
func TestDownloadsWithoutSourceAreAbandoned(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxDownloads = 3
	cfg.MaxBatchRows = 1
	n := newNet(t, cfg, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.lose = loseChunks
	names := []string{"a", "b", "c"}
	former := map[store.Upload]bool{}
	for _, name := range names {
		former[n.writeLarge(a, name, 1).Manifest.Upload] = true
		n.run(50 * time.Millisecond)
	}
	for _, name := range names {
		n.writeLarge(a, name, 1)
	}
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		if c, ok := m.(*gossip.Chunk); ok {
			c.Missing = c.Missing || former[c.Upload]
		}
		return false
	}
	n.run(3 * time.Minute)
	n.checkCovered(b, a.origin, 6)
}

// The nodes of a region fetch an offered upload. The writer does not wait for a node that fetches
// nothing.
func TestOfferReachesTheRegion(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "b1")
	a := n.sites[0]
	unreachable := false
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
		_, fetch := m.(*gossip.Fetch)
		return fetch && unreachable && from == "a3"
	}
	m := manifestOf(1, 5)
	a.Offer(n.now, m)
	if a.Offered(m.Upload) {
		t.Error("Offered = true before any node has a chunk, want false")
	}
	n.run(100 * time.Millisecond)
	if next := a.NextTick(); next <= n.now.Mono {
		t.Errorf("NextTick = %v at %v: the writer never sleeps while it waits", next, n.now.Mono)
	}
	if !a.Offered(m.Upload) {
		t.Error("Offered = false after the region had time to fetch the value, want true")
	}
	for _, s := range n.sites[1:] {
		if got, want := s.IsStaged(m), s.peer.Region == a.peer.Region; got != want {
			t.Errorf("IsStaged at %s = %v, want %v", s.peer.ID, got, want)
		}
	}

	unreachable = true
	second := manifestOf(2, 5)
	a.Offer(n.now, second)
	n.run(500 * time.Millisecond)
	if a.Offered(second.Upload) {
		t.Error("Offered = true while a node may still fetch the value, want false")
	}
	n.run(time.Second)
	if !a.Offered(second.Upload) {
		t.Error("Offered = false although the node that lacks the value requests nothing, want true")
	}
}

// The writer's patience begins anew when a request for a chunk arrives, however long the writer was
// idle before.
func TestOfferWaitsFromTheLastRequest(t *testing.T) {
	cfg := gossip.DefaultConfig()
	n := newNet(t, cfg, "a1", "a2")
	a := n.sites[0]
	m := manifestOf(1, 5)
	a.Offer(n.now, m)
	tick := func(now clock.Reading) {
		t.Helper()
		if err := a.Tick(now); err != nil {
			t.Fatal(err)
		}
	}
	after := func(d time.Duration) clock.Reading {
		return clock.Reading{Wall: n.now.Wall + int64(d), Mono: n.now.Mono + d}
	}
	tick(n.now)

	offset, size := m.Chunk(0)
	fetch := &gossip.Fetch{Pieces: []gossip.Piece{{Upload: m.Upload, Offset: offset, Size: size, Hash: m.Hashes[0]}}}
	if err := a.Receive(after(cfg.OfferPatience/2), "a2", fetch); err != nil {
		t.Fatal(err)
	}
	tick(after(cfg.OfferPatience))
	if a.Offered(m.Upload) {
		t.Error("Offered = true half of OfferPatience after a request, want false")
	}
}

// A lost chunk or a lost request is noticed long before FetchTimeout, and only what was lost is
// sent again.
func TestLostChunkIsRequestedAgain(t *testing.T) {
	const chunks = 6
	isChunk := func(i int64) func(gossip.Message) bool {
		return func(m gossip.Message) bool {
			c, ok := m.(*gossip.Chunk)
			return ok && c.Offset == i*store.ChunkBytes
		}
	}
	isFetch := func(m gossip.Message) bool {
		_, ok := m.(*gossip.Fetch)
		return ok
	}
	for _, tt := range []struct {
		name   string
		lose   func(gossip.Message) bool
		resent int
	}{
		{"the first chunk", isChunk(0), 1},
		{"the last chunk", isChunk(chunks - 1), 1},
		{"the request", isFetch, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
			a, b := n.sites[0], n.sites[1]
			lost := false
			n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
				first := !lost && tt.lose(m)
				lost = lost || first
				return first
			}
			n.writeLarge(a, "large", chunks)
			for b.replica.vector.At(a.origin) == 0 && n.now.Mono < time.Minute {
				n.run(10 * time.Millisecond)
			}
			if !lost {
				t.Error("no message was lost")
			}
			if n.now.Mono > time.Second {
				t.Errorf("the value is complete after %v, want at most 1s", n.now.Mono)
			}
			if got := n.chunksSent(); got != chunks+tt.resent {
				t.Errorf("%d chunks were sent, want %d", got, chunks+tt.resent)
			}
		})
	}
}

// On a link that needs seconds for each chunk, a chunk that is late is not taken for lost.
func TestSlowChunksAreSentOnce(t *testing.T) {
	const chunks, perChunk = 6, 8 * time.Second
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
	var busyUntil time.Duration
	n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
		c, ok := m.(*gossip.Chunk)
		if !ok {
			return 0
		}
		busyUntil = max(busyUntil, n.now.Mono) + perChunk*time.Duration(c.Size)/store.ChunkBytes
		return busyUntil - n.now.Mono
	}
	n.writeLarge(n.sites[0], "large", chunks)
	n.run(chunks*perChunk + time.Second)
	n.checkCovered(n.sites[1], n.sites[0].origin, 1)
	if got := n.chunksSent(); got != chunks {
		t.Errorf("%d chunks were sent, want %d", got, chunks)
	}
}

// chunksSent counts the chunks with data that were sent so far.
func (n *net) chunksSent() (count int) {
	for _, s := range n.sent {
		if c, ok := s.Message.(*gossip.Chunk); ok && !c.Missing {
			count++
		}
	}
	return count
}

// A node that fails before anybody has its value must not keep an older write of the key, from a
// healthy node, out of reach.
func TestOlderValueIsFetchedIfNewestIsOutOfReach(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "c1")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	n.lose = loseAll
	older := n.writeLarge(a, "k", 2)
	n.run(time.Millisecond)
	newer := n.writeLarge(b, "k", 2)
	n.deliver("b1", "c1", logBatch(newer))
	n.lose = isolate("b1")
	n.run(12 * time.Second) // one attempt has timed out
	n.checkCovered(c, a.origin, 1)
	if got := c.replica.entries[older.Key]; got != older {
		t.Errorf("c shows %v, want the older value", got)
	}

	n.lose = nil
	n.run(5 * time.Second)
	if got := c.replica.entries[newer.Key]; got != newer {
		t.Errorf("c shows %v after b has returned, want the newer value", got)
	}
}

// One pull asks for at most MaxSpans rows again, and later pulls ask for the rest.
func TestManyKeysFallBack(t *testing.T) {
	const keys = gossip.MaxSpans + 1
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1", "c1")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	n.lose = loseAll
	for i := range keys {
		n.writeLarge(a, strconv.Itoa(i), 1)
		n.write(a, "between", 10)
		n.run(time.Millisecond)
		n.deliver("b1", "c1", logBatch(n.writeLarge(b, strconv.Itoa(i), 1)))
	}
	longest := 0
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if pull, ok := m.(*gossip.Pull); ok && len(pull.Held) > 0 {
			longest = max(longest, len(pull.Held[0]))
		}
		return isolate("b1")(from, to, m)
	}
	n.run(15 * time.Second)
	n.checkCovered(c, a.origin, 2*keys)
	if longest != gossip.MaxSpans {
		t.Errorf("the longest pull has %d spans, want %d", longest, gossip.MaxSpans)
	}
}

// The marks behind chunks confirm no log batch, so they must not make an old batch seem to be still
// on its way.
func TestOldRowsArePulledWhileChunksFlow(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxWindow = 256 << 10
	n := newNet(t, cfg, "a1", "b1")
	a := n.sites[0]
	n.delay = wanDelay(100 * time.Millisecond)
	n.writeLarge(a, "large", 1500)
	n.run(2 * time.Second)
	small := n.write(a, "small", 10)
	n.run(time.Second)

	served := a.replica.count("wan_pull_served")
	n.deliver("b1", "a1", &gossip.Pull{From: store.VersionVector{{Origin: a.origin, Seq: small.Seq - 1}}})
	n.run(time.Second)
	if a.replica.count("wan_pull_served") == served {
		t.Error("a pull gets no response, although its row was sent five round trips ago")
	}
}
