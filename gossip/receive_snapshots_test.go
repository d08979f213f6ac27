package gossip_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/compare"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A donor is the peer that sends a snapshot, and a scan is its pass over its keys in response to
// one request.

// newCollected returns a cluster that has written count keys and deleted one, "dead". The tombstone
// is collected, and all logs are trimmed.
func newCollected(t *testing.T, cfg gossip.Config, count int, names ...string) *net {
	t.Helper()
	n := newClusterWith(t, cfg, names...)
	for i := range count {
		n.write(n.sites[i%2], fmt.Sprintf("k%04d", i), 100)
		n.settle()
	}
	n.delete(n.sites[0], "dead")
	n.run(3 * cfg.GCMinAge)
	for _, s := range n.sites {
		if got := len(s.replica.entries); got != count || s.logRows() > 0 {
			t.Fatalf("%s holds %d entries and %d rows, want %d and none", s.peer.ID, got, s.logRows(), count)
		}
	}
	return n
}

// pages returns the pages that were sent to a site, and their senders.
func (n *net) pages(to store.NodeID) (pages []*gossip.SnapshotPage, from []store.NodeID) {
	for _, m := range n.sent {
		if p, ok := m.Message.(*gossip.SnapshotPage); ok && m.To == to {
			pages = append(pages, p)
			from = append(from, m.From)
		}
	}
	return pages, from
}

// hasSnapshot reports whether s has installed a snapshot and is not taking another one.
func (s *site) hasSnapshot() bool {
	_, inProgress := s.SnapshotProgress()
	return !inProgress && s.replica.count("snapshot_installed") > 0
}

// A new member cannot catch up from logs once the stable timestamp has advanced. Until it has a
// snapshot, no peer pulls from it, and the others' resolved timestamps do not wait for it.
func TestNewcomerTakesASnapshot(t *testing.T) {
	n := newCollected(t, gcConfig(), 500, "a1", "b1", "b2")
	c := n.join("b3")
	const pagesLostUntil = 20 * time.Second
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if _, page := m.(*gossip.SnapshotPage); page && n.now.Mono < pagesLostUntil {
			return true
		}
		if _, batch := m.(*gossip.LogBatch); batch && (from == "b3" || to == "b3") && c.NeedsSnapshot() {
			t.Errorf("a log batch from %s to %s, one of which needs a snapshot", from, to)
		}
		return false
	}
	for n.now.Mono < pagesLostUntil {
		n.run(200 * time.Millisecond)
		n.write(n.sites[0], fmt.Sprint("new", n.now.Mono), 10)
		if !c.NeedsSnapshot() {
			continue
		}
		n.checkLag(n.sites[0], 2*time.Second)
		if stable := n.sites[0].Stable(); stable.Compare(c.Resolved()) <= 0 {
			t.Fatalf("the new member needs a snapshot although it has resolved the stable timestamp, %v", stable)
		}
	}
	if !c.NeedsSnapshot() {
		t.Fatal("NeedsSnapshot of the new member = false before any page has arrived, want true")
	}
	before := n.sites[0].Stable()
	n.run(2 * n.cfg.GCMinAge)
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(3 * n.cfg.GCMinAge)
	n.checkEqual(c, n.sites[0])
	if n.sites[0].Stable().Compare(before) <= 0 {
		t.Error("the stable timestamp does not advance any more")
	}
	if _, from := n.pages("b3"); from[len(from)-1] == "a1" {
		t.Error("the snapshot came from another region, want its own")
	}
}

// A page may exceed the limit of its request and be lost. The donor still answers the next request.
func TestLostPageDoesNotCountInNextScan(t *testing.T) {
	n := newCollected(t, gcConfig(), 50, "a1", "b1")
	for number := range uint64(3) {
		n.sent = nil
		n.deliver("a1", "b1", &gossip.SnapshotRequest{Number: number + 1, Limit: 1})
		n.settle()
		if pages, _ := n.pages("a1"); len(pages) != 1 {
			t.Errorf("request %d brought %d pages, want 1", number+1, len(pages))
		}
	}
}

// A node that needs a snapshot may hold entries that were deleted since. It serves none of them.
func TestNodeNeedingSnapshotServesNothing(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.write(b, "k", 10)
	n.run(3 * time.Second)
	comparison := &gossip.Comparison{
		Step:    compare.Sums,
		Epoch:   a.Membership().Epoch().Number,
		Stable:  b.Stable(),
		Through: b.Resolved(),
		Sums:    make([]uint64, compare.Parts),
	}
	requests := []struct {
		name    string
		message gossip.Message
	}{
		{"pull", &gossip.Pull{From: store.VersionVector{{Origin: b.origin}}}},
		{"snapshot request", &gossip.SnapshotRequest{Number: 1, Limit: 1 << 20}},
		{"comparison", comparison},
	}
	answers := func(m gossip.Message) bool {
		n.sent = nil
		n.deliver("a1", "b1", m)
		n.settle()
		for _, s := range n.sent {
			switch s.Message.(type) {
			case *gossip.LogBatch, *gossip.SnapshotPage, *gossip.LogTruncated, *gossip.Comparison:
				if s.From == "b1" {
					return true
				}
			}
		}
		return false
	}
	for _, required := range []bool{false, true} {
		if required {
			n.lose = func(from, _ store.NodeID, _ gossip.Message) bool { return from == "a1" } // so it gets no snapshot
			n.deliver("a1", "b1", stableAboveResolved(b))
		}
		if b.NeedsSnapshot() != required {
			t.Fatalf("NeedsSnapshot of b = %v, want %v", b.NeedsSnapshot(), required)
		}
		for _, request := range requests {
			if got := answers(request.message); got == required {
				t.Errorf("with NeedsSnapshot = %v, a %s is answered: %v, want %v", required, request.name, got, !required)
			}
		}
	}
}

// A snapshot continues from another donor at the key where the previous donor stopped.
func TestSnapshotContinuesWithAnotherDonor(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	cfg.MaxWindow = 8000
	n := newCollected(t, cfg, 500, "a1", "b1", "b2")
	c := n.join("b3")
	progress := func() gossip.SnapshotProgress {
		p, _ := c.SnapshotProgress()
		return p
	}
	n.delay = func(_, to store.NodeID, m gossip.Message) time.Duration {
		if _, page := m.(*gossip.SnapshotPage); page {
			return 20 * time.Millisecond
		}
		return 0
	}
	n.until("a third of the entries has arrived", func() bool { return progress().Entries > 150 })
	if p := progress(); p.Total != 500 {
		t.Errorf("Total = %d, want the 500 entries of the donor", p.Total)
	}
	donor := progress().Donor
	c.PeerDown(n.now, donor)
	n.lose = partition(donor, "b3")
	n.until("the snapshot is installed", c.hasSnapshot)
	n.lose = nil
	c.PeerUp(n.now, n.site(donor).peer)
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
	firsts := 0
	pages, from := n.pages("b3")
	for _, p := range pages {
		if (p.From == store.Key{}) {
			firsts++
		}
	}
	if from[len(from)-1] == donor {
		t.Error("the last page came from the donor that is gone")
	}
	if firsts != 1 {
		t.Errorf("%d scans began at the first key, want 1", firsts)
	}
}

// Lost pages are requested again.
func TestLostPagesComeAgain(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	n := newCollected(t, cfg, 300, "a1", "b1")
	sent := 0
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		if _, page := m.(*gossip.SnapshotPage); page {
			sent++
			return sent%5 == 1
		}
		return false
	}
	c := n.join("b2")
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
}

// Pages that come early wait for those before them, and are not requested again.
func TestPagesComeInAnyOrder(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	n := newCollected(t, cfg, 300, "a1", "b1")
	late := 100 * time.Millisecond
	n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
		if _, page := m.(*gossip.SnapshotPage); !page {
			return 0
		}
		late -= time.Millisecond
		return late
	}
	c := n.join("b2")
	n.until("the snapshot is installed", c.hasSnapshot)
	pages, _ := n.pages("b2")
	if most := 300/cfg.MaxBatchRows + 1; len(pages) > most {
		t.Errorf("%d pages were sent, want %d at most", len(pages), most)
	}
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
}

// A node that needs a snapshot lacks removed origins. Its resolved timestamp must not advance, even
// if the remaining members have nothing that it lacks.
func TestNodeNeedingSnapshotKeepsResolved(t *testing.T) {
	n := newCollected(t, gcConfig(), 10, "a1", "b1")
	n.lose = losePages
	c := n.join("b2")
	n.until("b2 needs a snapshot", func() bool { return c.NeedsSnapshot() && c.Membership().IsMember() })
	was := c.Resolved()
	next := *c.Membership().Epoch()
	next.Number++
	next.Members = slices.DeleteFunc(slices.Clone(next.Members), func(m membership.Member) bool { return m.Node != c.peer.ID })
	n.deliver("a1", "b2", decided(next))
	if err := c.Tick(n.now); err != nil {
		t.Fatal(err)
	}
	if !c.NeedsSnapshot() {
		t.Error("b2 no longer needs a snapshot")
	}
	if got := c.Resolved(); got != was {
		t.Errorf("Resolved = %v, want it to stay at %v", got, was)
	}
}

// A node that needs a snapshot sends no writes, and does not stay awake for them.
func TestNodeNeedingSnapshotSleeps(t *testing.T) {
	n := newCollected(t, gcConfig(), 10, "a1", "b1")
	a := n.sites[0]
	n.delay = func(_, _ store.NodeID, _ gossip.Message) time.Duration { return time.Second }
	for range 2 {
		n.write(a, "crosses", 10)
		n.settle()
	}
	stable := clock.Timestamp{Wall: clock.TimeOf(n.now.Wall).Add(time.Second)}
	n.deliver("b1", "a1", &gossip.Status{Facts: gossip.Facts{Resolved: stable, Stable: stable}})
	if !a.NeedsSnapshot() {
		t.Fatal("a node whose resolved timestamp is below the stable one needs no snapshot")
	}
	n.now.Mono += 10 * time.Millisecond
	for range 10 {
		if err := a.Tick(n.now); err != nil {
			t.Fatal(err)
		}
		if _, err := a.TakeMessages(); err != nil {
			t.Fatal(err)
		}
	}
	if a.NextTick() <= n.now.Mono {
		t.Error("NextTick is still due at once after ten steps, want it later")
	}
}

// The first page has the version vector for all pages of a scan. If it is lost, the other pages of
// that scan cannot be combined with a new first page, because they lack the writes made in between.
func TestPagesOfTwoScansAreNotMixed(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	n := newCollected(t, cfg, 40, "a1", "b1")
	start := n.now.Mono
	firsts := 0 // the first pages so far, and so the number of the scan
	wrote := len(n.wrote)

	// The first scan loses its first page. Its other pages are delayed by a second, and a key in
	// them is overwritten meanwhile. Later scans deliver only their first pages until the delayed
	// ones have arrived.
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		p, page := m.(*gossip.SnapshotPage)
		if page && p.From == (store.Key{}) {
			firsts++
			return firsts == 1
		}
		return page && firsts > 1 && n.now.Mono < start+1500*time.Millisecond
	}
	n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
		p, page := m.(*gossip.SnapshotPage)
		if !page || firsts != 1 {
			return 0
		}
		if len(n.wrote) == wrote {
			n.write(n.sites[0], p.Entries[0].Key.Name, 10)
		}
		return time.Second
	}
	c := n.join("b2")
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
}

// The pages in flight or waiting never exceed the limit of a request.
func TestPagesAreBounded(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 64
	cfg.MaxBatchBytes = 2000
	cfg.MaxWindow = 10_000
	n := newCollected(t, cfg, 400, "a1", "b1")
	c := n.join("b2")
	const pageHeader = 200 // more than the bytes that a page has besides its entries
	most := 0
	n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
		p, page := m.(*gossip.SnapshotPage)
		if !page {
			return 0
		}
		if bytes := p.Size(); len(p.Entries) > 1 && bytes > cfg.MaxBatchBytes+pageHeader {
			t.Errorf("a page has %d bytes, want at most about %d", bytes, cfg.MaxBatchBytes)
		}
		return time.Hour // none arrives
	}
	for range 50 {
		n.run(100 * time.Millisecond)
		bytesByScan := map[uint64]int{}
		for _, f := range n.network.InFlight {
			if p, page := f.Message.(*gossip.SnapshotPage); page {
				bytesByScan[p.Number] += p.Size()
				most = max(most, bytesByScan[p.Number])
			}
		}
	}
	if c.hasSnapshot() {
		t.Fatal("the snapshot was installed although no page has arrived")
	}
	if most == 0 {
		t.Fatal("no pages are in flight")
	}
	if limit := cfg.MaxWindow + cfg.MaxBatchBytes + pageHeader; most > limit {
		t.Errorf("%d bytes of pages are in flight, want at most %d", most, limit)
	}
}

// A node with half a snapshot still needs one after a restart, and starts over.
func TestSnapshotNeedSurvivesRestart(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	n := newCollected(t, cfg, 300, "a1", "b1")
	c := n.join("b2")
	const deliveredPages = 5
	pages := 0
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
		if _, page := m.(*gossip.SnapshotPage); page {
			pages++
			return pages > deliveredPages
		}
		return false
	}
	n.until("part of the snapshot has arrived", func() bool {
		p, _ := c.SnapshotProgress()
		return p.Entries >= uint64(deliveredPages*cfg.MaxBatchRows)
	})
	n.restart(c)
	if !c.NeedsSnapshot() {
		t.Error("NeedsSnapshot = false after a restart in the middle of a snapshot, want true")
	}
	n.lose = nil
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
}

// A snapshot is installed once its large values are complete.
func TestSnapshotWaitsForLargeValues(t *testing.T) {
	cfg := gcConfig()
	cfg.FetchTimeout = time.Second
	cfg.FetchPatience = time.Second
	n := newClusterWith(t, cfg, "a1", "b1")
	a := n.sites[0]
	value := n.writeLarge(a, "large", 3)
	n.run(3 * time.Second)
	c := n.join("b2")
	n.lose = loseChunks
	n.run(5 * time.Second)
	if !c.NeedsSnapshot() {
		t.Error("the snapshot was installed without the chunks")
	}
	n.checkCovered(c, a.origin, 0)
	n.lose = nil
	n.until("b2 has the value", func() bool { return c.hasSnapshot() && c.replica.entries[value.Key] == value })
	n.run(time.Second)
	n.checkEqual(c, a)
}

// A donor may have a large value above a gap that can never be filled. In that case only its page
// reveals that it has the value.
func TestSnapshotFetchesFromItsDonor(t *testing.T) {
	cfg := gcConfig()
	cfg.FetchTimeout = time.Second
	cfg.FetchPatience = time.Second
	n := newClusterWith(t, cfg, "a1", "b1")
	a := n.sites[0]
	value := n.writeLarge(a, "large", 3)
	n.run(3 * time.Second)
	ahead := *value
	start := clock.Timestamp{Wall: clock.TimeOf(n.now.Wall).Add(time.Hour)}
	ahead.Version.Origin = store.Origin{Node: "gone", Incarnation: store.Incarnation{Start: start}}
	for _, s := range n.sites {
		s.replica.entries[value.Key] = &ahead
	}
	c := n.join("b2")
	n.until("b2 has the value", func() bool { return c.hasSnapshot() && c.replica.entries[value.Key] == &ahead })
}

// A large value may be superseded after its page was sent, so that no node has it any more. The
// snapshot must not wait forever.
func TestSnapshotGivesUpValueWithoutSource(t *testing.T) {
	cfg := gcConfig()
	cfg.FetchTimeout = time.Second
	cfg.FetchPatience = time.Second
	n := newClusterWith(t, cfg, "a1", "b1")
	a := n.sites[0]
	n.writeLarge(a, "large", 3)
	n.run(3 * time.Second)
	c := n.join("b2")
	n.lose = loseChunks
	n.sent = nil
	n.until("b2 waits for chunks", func() bool { return n.chunksSent() > 0 && c.NeedsSnapshot() })
	n.write(a, "large", 10)
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(time.Second)
	n.checkEqual(c, a)
	if c.replica.count("snapshot_restarted") == 0 {
		t.Error("the snapshot was not restarted")
	}
}

// A donor may collect entries past the first page's resolved timestamp while it is scanned. The
// snapshot then starts over.
func TestSnapshotRestartsPastStable(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	n := newCollected(t, cfg, 200, "a1", "b1")
	c := n.join("b2")
	n.lose = losePages
	n.until("a page was sent", func() bool {
		pages, _ := n.pages("b2")
		return len(pages) > 0
	})
	pages, from := n.pages("b2")
	for i, p := range pages[:3] {
		changed := *p
		if i == 2 {
			changed.Facts.Stable = pages[0].Facts.Resolved
			changed.Facts.Stable.Wall++
		}
		if err := c.Receive(n.now, from[i], &changed); err != nil {
			t.Fatal(err)
		}
	}
	if got := c.replica.count("snapshot_restarted"); got != 1 {
		t.Errorf("%d restarts, want 1: a page's stable timestamp is above the first one's resolved timestamp", got)
	}
	n.lose = nil
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(time.Second)
	n.checkEqual(c, n.sites[0])
}

// A node that is behind the trimmed logs takes a snapshot. It keeps sending and accepting writes in
// the meantime, because all of its data is valid.
func TestNodeBehindTrimmedLogsTakesASnapshot(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxRows = 50
	cfg.GCMinAge = time.Hour
	n := newClusterWith(t, cfg, "a1", "b1", "b2")
	a, c := n.sites[0], n.sites[2]
	n.lose = isolate("b2")
	for i := range 200 {
		n.write(a, fmt.Sprint("k", i), 10)
		n.run(10 * time.Millisecond)
	}
	mine := n.write(c, "mine", 10)
	n.run(time.Second)
	n.lose = losePages
	n.run(3 * time.Second)
	if _, inProgress := c.SnapshotProgress(); !inProgress {
		t.Fatal("b2 takes no snapshot")
	}
	if c.NeedsSnapshot() {
		t.Fatal("NeedsSnapshot of b2 = true, although it has missed no deletion")
	}
	fresh := n.write(a, "fresh", 10)
	n.run(time.Second)
	if a.replica.entries[mine.Key] != mine {
		t.Error("a1 lacks the write of b2")
	}
	if c.replica.entries[fresh.Key] != fresh {
		t.Error("b2 lacks the write that a1 made during the snapshot")
	}
	n.lose = nil
	n.until("the snapshot is installed", c.hasSnapshot)
	n.run(2 * time.Second)
	n.checkCovered(c, a.origin, 201)
	n.checkLag(c, 5*n.cfg.StatusInterval)
}

// The rows for which a node takes a snapshot may arrive after all. Gaps in other trimmed logs
// remain, and need another snapshot.
func TestUnneededSnapshotLeavesOtherGaps(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxRows = 50
	cfg.GCMinAge = time.Hour
	n := newClusterWith(t, cfg, "a1", "a2", "b1", "b2")
	c := n.sites[3]
	n.lose = isolate("b2")
	for i := range 200 {
		n.write(n.sites[i%2], fmt.Sprint("k", i), 10)
		n.run(10 * time.Millisecond)
	}
	n.lose = losePages
	n.run(3 * time.Second)
	if _, inProgress := c.SnapshotProgress(); !inProgress {
		t.Fatal("b2 takes no snapshot")
	}
	for _, w := range n.sites[:2] {
		for _, batch := range n.logBatches(w.origin) {
			if err := c.Receive(n.now, w.peer.ID, batch); err != nil {
				t.Fatal(err)
			}
		}
		n.run(time.Second)
		if _, inProgress := c.SnapshotProgress(); !inProgress {
			break
		}
	}
	n.lose = nil
	n.run(10 * time.Second)
	for _, w := range n.sites[:2] {
		n.checkCovered(c, w.origin, 100)
	}
}

// All nodes trim their logs at about the same point, so a node starts a snapshot after a few
// unsuccessful pulls instead of asking every member of a large cluster.
func TestFewLogsAreAskedBeforeASnapshot(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxRows = 50
	cfg.GCMinAge = time.Hour
	names := []string{"a1"}
	for region := 'b'; region <= 'p'; region++ {
		names = append(names, string(region)+"1")
	}
	n := newClusterWith(t, cfg, names...)
	last := n.sites[len(n.sites)-1]
	n.lose = isolate(last.peer.ID)
	for i := range 200 {
		n.write(n.sites[0], fmt.Sprint("k", i), 10)
		n.run(10 * time.Millisecond)
	}
	n.lose = nil
	n.sent = nil
	n.delay = func(_, _ store.NodeID, _ gossip.Message) time.Duration { return 100 * time.Millisecond }
	n.until("the partitioned node takes a snapshot", func() bool { return last.replica.count("snapshot_needed") > 0 })
	answers := 0
	for _, m := range n.sent {
		if _, truncated := m.Message.(*gossip.LogTruncated); truncated {
			answers++
		}
	}
	if answers > 4 {
		t.Errorf("%d peers said that their logs are trimmed, want at most 4", answers)
	}
	n.until("the snapshot is installed", last.hasSnapshot)
}

// A node gives up a snapshot if a large value has no source. It then also forgets the downloads
// that rows wait for, so these rows must arrive again.
func TestRowsComeAgainAfterASnapshotWasGivenUp(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxRows = 50
	cfg.GCMinAge = time.Hour
	cfg.FetchTimeout = time.Second
	cfg.FetchPatience = time.Second
	n := newClusterWith(t, cfg, "a1", "b1", "b2")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	loseChunksAndIsolate := func(id store.NodeID) {
		n.lose = func(from, to store.NodeID, m gossip.Message) bool {
			_, chunk := m.(*gossip.Chunk)
			return chunk || from == id || to == id
		}
	}
	loseChunksAndIsolate("b2")
	n.writeLarge(a, "large", 1)
	for i := range 200 {
		n.write(a, fmt.Sprint("k", i), 10)
		n.run(10 * time.Millisecond)
	}
	loseChunksAndIsolate("b1")
	value := n.writeLarge(a, "other", 1)
	n.until("b2 has restarted its snapshot", func() bool { return c.replica.count("snapshot_restarted") > 0 })
	loseChunksAndIsolate("a1")
	n.run(time.Second) // b1 pulls the rows that b2 has
	n.lose = nil
	n.run(10 * time.Second)
	for _, s := range []*site{b, c} {
		if s.replica.entries[value.Key] != value {
			t.Errorf("%s lacks the value for which a row waited", s.peer.ID)
		}
		n.checkCovered(s, a.origin, 202)
	}
}

// No peer pulls from a node that needs a snapshot. After the snapshot they do, even if its status
// has nothing new.
func TestNodeServesPullsAgainAfterItsSnapshot(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "b1")
	a := n.sites[0]
	n.lose = func(from, _ store.NodeID, _ gossip.Message) bool { return from == "a1" }
	n.write(a, "k", 10)
	n.settle()
	vector := a.replica.vector.Clone()
	pullsAfter := func(s *gossip.Status) []store.NodeID {
		n.sent = nil
		s.Hash = gossip.HashVector(vector)
		n.deliver("a1", "b1", s)
		n.run(time.Second)
		return pulls(n, "b1")
	}
	if got := pullsAfter(&gossip.Status{Vector: vector, Facts: gossip.Facts{NeedsSnapshot: true}}); len(got) != 0 {
		t.Errorf("b1 pulled from %v, want from nobody: a1 needs a snapshot", got)
	}
	if got := pullsAfter(&gossip.Status{}); len(got) == 0 {
		t.Error("b1 pulled nothing from a1, which has what it lacks and needs no snapshot any more")
	}
}

// A donor that lacks a write of the first donor's version vector cannot continue that snapshot.
func TestDonorThatIsBehindStartsOver(t *testing.T) {
	cfg := gcConfig()
	cfg.MaxBatchRows = 16
	cfg.MaxWindow = 8000
	n := newCollected(t, cfg, 500, "a1", "b1")
	a := n.sites[0]
	n.lose = loseLogBatches
	n.delay = func(_, _ store.NodeID, _ gossip.Message) time.Duration { return 20 * time.Millisecond }
	last := n.write(a, "~ the last key", 10)
	c := n.join("a2")
	n.until("a1 has sent some pages", func() bool {
		p, _ := c.SnapshotProgress()
		return p.Donor == "a1" && p.Entries > 100
	})
	n.lose = isolate("a1")
	c.PeerDown(n.now, "a1")
	n.until("the snapshot is installed", c.hasSnapshot)
	if c.replica.vector.At(a.origin) >= last.Seq {
		t.Error("the version vector covers a write that only the lost donor has")
	}
}
