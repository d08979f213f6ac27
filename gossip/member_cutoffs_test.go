package gossip_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// In these tests, a member's report is the list of the writes that it has of a member that is being
// removed. It is part of a Paxos promise; see membership/remove.go.

// beginRemoval returns a cluster of three in which the first member starts to remove the last. The
// second has reported its writes, but the report was lost: nothing is decided.
func beginRemoval(t *testing.T) (n *net, reporter, gone *site) {
	t.Helper()
	n = newCluster(t, "a1", "a2", "a3")
	reporter, gone = n.sites[1], n.sites[2]
	n.write(gone, "before", 10)
	n.run(time.Second)
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool { return isMembership(m) && from == reporter.peer.ID }
	n.forget(n.sites[0], gone.peer.ID)
	n.run(200 * time.Millisecond)
	if !reporter.Membership().RejectsWrites(gone.peer.ID) {
		t.Fatal("the member has not reported what it holds")
	}
	return n, reporter, gone
}

// adoptRemoval gives s the next epoch, which removes gone and keeps the given ranges of its writes.
func (n *net) adoptRemoval(s *site, gone *site, surviving ...membership.SeqRange) {
	n.t.Helper()
	next := *s.Membership().Epoch()
	next.Number++
	next.Members = slices.DeleteFunc(slices.Clone(next.Members), func(m membership.Member) bool { return m.Node == gone.peer.ID })
	next.Removed = []membership.Removed{{
		Node:         gone.peer.ID,
		Epoch:        next.Number,
		MaxTimestamp: gone.replica.NextTimestamp(),
		Ranges:       surviving,
	}}
	n.deliver(n.sites[0].peer.ID, s.peer.ID, decided(next))
}

// adoptUnchangedEpoch gives s the next epoch, which removes nobody. That is how a failed removal
// ends.
func (n *net) adoptUnchangedEpoch(s *site) {
	n.t.Helper()
	next := *s.Membership().Epoch()
	next.Number++
	n.deliver(n.sites[0].peer.ID, s.peer.ID, decided(next))
}

// logBatch returns consecutive entries of one log as a batch.
func logBatch(entries ...*store.Entry) *gossip.LogBatch {
	batch := &gossip.LogBatch{Origin: entries[0].Version.Origin, From: entries[0].Seq - 1, Entries: entries}
	for i, entry := range entries {
		batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: i, Timestamp: entry.Version.Timestamp})
	}
	return batch
}

// A node that is being removed keeps sending. A member that has reported rejects its later writes,
// so the ranges in the epoch are exactly the writes that the members have.
func TestReporterRejectsWritesOfRemovedMember(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		n, b, gone := beginRemoval(t)
		a := n.sites[0]
		if restarted {
			n.restart(b)
		}
		n.write(gone, "during", 10)
		// The write also arrives with a row of another member's log.
		carried := *n.write(gone, "carried", 10)
		row := n.write(a, "carried", 10)
		n.deliver(gone.peer.ID, b.peer.ID, &gossip.LogBatch{
			Origin:  a.origin,
			From:    row.Seq - 1,
			Rows:    []gossip.BatchRow{{Timestamp: row.Version.Timestamp}},
			Entries: []*store.Entry{&carried},
		})

		if b.replica.entries[carried.Key] != nil {
			t.Errorf("restarted: %v: a write of the removed node came with a row of another node", restarted)
		}
		n.run(time.Second)
		for _, s := range []*site{a, b} {
			n.checkCovered(s, gone.origin, 1)
			if s.replica.entries[keyOf("during")] != nil {
				t.Errorf("restarted: %v: %s shows a write that it did not report", restarted, s.peer.ID)
			}
		}
		n.lose = nil
		n.run(10 * time.Second)
		// A failed ballot ends the rejection, so later writes may survive too.
		cutoff, hasCutoff := a.Membership().Epoch().Cutoff(gone.origin)
		if !hasCutoff || cutoff == 0 {
			t.Fatalf("restarted: %v: the cutoff of the removed node is %d, %v, want at least 1", restarted, cutoff, hasCutoff)
		}
		for _, s := range []*site{a, b} {
			n.checkCovered(s, gone.origin, cutoff)
			n.checkLag(s, time.Second)
		}
	}
}

// A member that reports may be taking a snapshot from the node that is being removed.
func TestReporterRejectsPageWithWritesOfRemovedMember(t *testing.T) {
	n, b, gone := beginRemoval(t)
	during := n.write(gone, "during", 10)
	cut := n.lose
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return cut(from, to, m) || (from == "a1" && to == b.peer.ID)
	}
	n.deliver(gone.peer.ID, b.peer.ID, stableAboveResolved(b))
	if !b.NeedsSnapshot() {
		t.Fatal("NeedsSnapshot of b = false, want true")
	}
	n.run(3 * time.Second)
	if pages, _ := n.pages(b.peer.ID); len(pages) == 0 {
		t.Fatal("the node under removal sent no page")
	}
	if b.replica.entries[during.Key] != nil {
		t.Error("a page brought a write of the removed node after the report")
	}
	n.lose = nil
	n.until("b has its snapshot", b.hasSnapshot)
}

// requestReport sends s a Prepare that removes gone. It returns the writes of gone that s reports
// in its Promise, and whether s reports at all.
func (n *net) requestReport(s *site, gone ...*site) (held []membership.SeqRange, ok bool) {
	n.t.Helper()
	m := membership.Message{
		Step:   membership.Prepare,
		Number: s.Membership().Epoch().Number + 1,
		Ballot: membership.Ballot{Round: s.replica.hardState.Promised.Round + 1, Node: "a1"},
	}
	for _, removed := range gone {
		m.Removals = append(m.Removals, removed.peer.ID)
	}
	if err := s.Receive(n.now, "a1", &gossip.MembershipMessage{Message: m}); err != nil {
		n.t.Fatal(err)
	}
	out, err := s.TakeMessages()
	if err != nil {
		n.t.Fatal(err)
	}
	for _, env := range out {
		if m, is := env.Message.(*gossip.MembershipMessage); is && m.Step == membership.Promise {
			return m.Held, !m.Timestamp.IsZero()
		}
	}
	return nil, false
}

// A report has the writes above a gap too, however many there are.
func TestReportHasRowsAboveAGap(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	b, gone := n.sites[1], n.sites[2]
	n.write(gone, "before", 10)
	n.run(time.Second)
	n.lose = isolate(gone.peer.ID)
	n.write(gone, "lost", 10)
	const more = 2 * membership.MaxRanges
	var late []*store.Entry
	for range more {
		late = append(late, n.write(gone, "late", 10))
	}
	last := late[more-1]
	batch := logBatch(last)
	batch.From = late[0].Seq - 1
	batch.Rows = nil
	for _, entry := range late {
		batch.Rows = append(batch.Rows, gossip.BatchRow{Timestamp: entry.Version.Timestamp})
	}
	n.deliver(gone.peer.ID, b.peer.ID, batch)
	held, ok := n.requestReport(b, gone)
	want := []membership.SeqRange{{Origin: gone.origin, Through: 1}, {Origin: gone.origin, From: 2, Through: 2 + more}}
	if !ok {
		t.Fatal("b makes no report")
	}
	if !slices.Equal(held, want) {
		t.Errorf("b reports %d ranges, want %v", len(held), want)
	}
}

// A member cannot report while it takes a required snapshot, which may still delete writes.
func TestNoReportDuringASnapshot(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	b, gone := n.sites[1], n.sites[2]
	n.lose = func(_, to store.NodeID, _ gossip.Message) bool { return to == b.peer.ID }
	n.deliver("a1", b.peer.ID, stableAboveResolved(b))
	if held, ok := n.requestReport(b, gone); ok {
		t.Errorf("b reports %v, want no report", held)
	}
	if !b.NeedsSnapshot() {
		t.Error("NeedsSnapshot of b = false, want true")
	}
}

// The next ballot waits for a required snapshot, so that must not wait for the ballot. Its donor
// must be a member that remains, because the ballot may discard what another one has.
func TestRequiredSnapshotAfterAReport(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, b, gone := n.sites[0], n.sites[1], n.sites[2]
	donorAnswers := false
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
		_, isPage := m.(*gossip.SnapshotPage)
		return isMembership(m) || (isPage && from == a.peer.ID && !donorAnswers)
	}
	if _, ok := n.requestReport(b, gone); !ok {
		t.Fatal("b makes no report")
	}
	unreported := n.write(gone, "only the donor has it", 10)
	n.deliver(a.peer.ID, b.peer.ID, stableAboveResolved(b))
	n.run(10 * time.Second)
	if !b.NeedsSnapshot() {
		t.Fatal("b has taken its snapshot from the member that is being removed")
	}
	donorAnswers = true
	n.until("b has installed its snapshot", func() bool { return !b.NeedsSnapshot() })
	if got := b.replica.vector.At(gone.origin); got != unreported.Seq {
		t.Errorf("b covers %d writes of the member that is being removed, want %d like its donor", got, unreported.Seq)
	}
	if !b.Membership().RejectsWrites(gone.peer.ID) {
		t.Error("the ballot has ended, so the snapshot may have waited for it")
	}
}

// A required snapshot has no donor if an undecided ballot removes every member that has the data.
// A ballot that keeps one of them must then get a report, because only the next epoch frees it.
func TestReportWhileEveryDonorIsBeingRemoved(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	n.run(time.Second)
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool { return isMembership(m) }
	if _, ok := n.requestReport(b, a, c); !ok {
		t.Fatal("b makes no report before its snapshot")
	}
	n.settle()
	n.deliver(a.peer.ID, b.peer.ID, stableAboveResolved(b))
	if _, ok := n.requestReport(b, c); !ok || !b.NeedsSnapshot() {
		t.Errorf("b reports: %v, needs a snapshot: %v; want both", ok, b.NeedsSnapshot())
	}
	n.settle()
	if _, ok := n.requestReport(b, a, c); ok {
		t.Error("b reports to a ballot that removes every donor")
	}
}

// A snapshot that only replaces trimmed rows can wait for a ballot, so no ballot may wait for it.
func TestReportDuringAnOptionalSnapshot(t *testing.T) {
	for _, reportedBefore := range []bool{false, true} {
		n := newCluster(t, "a1", "a2", "a3")
		a, b, gone := n.sites[0], n.sites[1], n.sites[2]
		n.lose = func(_, to store.NodeID, _ gossip.Message) bool { return to == b.peer.ID }
		if reportedBefore {
			n.requestReport(b, gone)
			n.settle()
		}
		n.write(a, "trimmed", 10)
		n.deliver(a.peer.ID, b.peer.ID, logBatch(n.write(a, "above the gap", 10)))
		n.deliver(a.peer.ID, b.peer.ID, &gossip.LogTruncated{Vector: a.replica.vector.Clone()})
		if _, ok := n.requestReport(b, gone); !ok {
			t.Errorf("no report during the snapshot; reported before it: %t", reportedBefore)
		}
	}
}

// Row 2 only stands for a discarded write. If b counted it, and the holder of write 3 were removed
// next, the version vector of b would be above the new cutoff for good.
func TestVectorDoesNotStopAtADiscardedWrite(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, b, gone := n.sites[0], n.sites[1], n.sites[2]
	n.write(gone, "first", 10)
	n.run(time.Second)
	n.lose = func(store.NodeID, store.NodeID, gossip.Message) bool { return true }
	n.write(gone, "discarded", 10)
	kept := n.write(gone, "kept", 10)
	n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, Through: 1}, membership.SeqRange{Origin: gone.origin, From: 2, Through: 3})

	n.run(time.Millisecond)
	filler := logBatch(kept)
	filler.From--
	filler.Entries = []*store.Entry{n.write(a, "kept", 10)}
	n.deliver(a.peer.ID, b.peer.ID, filler)
	n.run(time.Second)
	if got := b.replica.vector.At(gone.origin); got != 1 {
		t.Errorf("with the copy alone, the version vector is at %d, want 1", got)
	}
	n.deliver(a.peer.ID, b.peer.ID, logBatch(kept))
	if got := b.replica.vector.At(gone.origin); got != 3 {
		t.Errorf("with the surviving write, the version vector is at %d, want 3", got)
	}
}

// Members fetch the surviving writes above a gap, and skip the discarded numbers a bounded amount
// at a time. The resolved timestamp waits until they have finished.
func TestDiscardedNumbersAreSkipped(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.MaxBatchRows = 16
	n := newClusterWith(t, cfg, "a1", "a2", "a3")
	a, b, gone := n.sites[0], n.sites[1], n.sites[2]
	// The first writes reach all members, the next ones reach none, and the last two reach only b.
	const (
		first     = 3
		discarded = 100
		last      = first + discarded + 2
	)
	for range first {
		n.write(gone, "first", 10)
	}
	n.run(time.Second)
	n.lose = isolate(gone.peer.ID)
	for range discarded {
		n.write(gone, "lost", 10)
	}
	kept := []*store.Entry{n.write(gone, "kept", 10), n.write(gone, "kept too", 10)}
	n.deliver(gone.peer.ID, b.peer.ID, logBatch(kept...))
	if err := a.Forget(n.now, []store.NodeID{gone.peer.ID}, true); err != nil {
		t.Fatal(err)
	}
	n.until("the node is removed", func() bool {
		return !b.Membership().RejectsWrites(gone.peer.ID) && len(b.Membership().Epoch().Removed) == 1
	})
	removed, _ := b.Membership().Epoch().WasRemoved(gone.peer.ID)
	want := []membership.SeqRange{{Origin: gone.origin, Through: first}, {Origin: gone.origin, From: first + discarded, Through: last}}
	if !slices.Equal(removed.Ranges, want) {
		t.Fatalf("the ranges of the removed node are %v, want %v", removed.Ranges, want)
	}
	for covered := uint64(first); covered < last; {
		n.run(n.cfg.StatusInterval)
		now := b.replica.vector.At(gone.origin)
		if now == covered || now > covered+uint64(cfg.MaxBatchRows) {
			t.Fatalf("in one interval the version vector went from %d to %d, want a step of 1 to %d", covered, now, cfg.MaxBatchRows)
		}
		covered = now
		if covered < last && b.Resolved().Compare(kept[1].Version.Timestamp) >= 0 {
			t.Fatalf("Resolved has passed the last surviving write, with %d of %d numbers covered", covered, last)
		}
	}
	n.run(2 * time.Second)
	for _, s := range []*site{a, b} {
		n.checkCovered(s, gone.origin, last)
		n.checkLag(s, time.Second)
		for _, entry := range kept {
			if s.replica.entries[entry.Key] != entry {
				t.Errorf("%s does not show the surviving write of %v", s.peer.ID, entry.Key)
			}
		}
		if s.replica.entries[keyOf("lost")] != nil {
			t.Errorf("%s shows a discarded write", s.peer.ID)
		}
	}
}

// A failed read must not be mistaken for a missing write, because the version vector would silently
// stall.
func TestFailedReadOfRemovedWriteIsReturned(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	b, gone := n.sites[1], n.sites[2]
	n.lose = loseAll
	n.write(gone, "lost", 10)
	n.deliver(gone.peer.ID, b.peer.ID, logBatch(n.write(gone, "kept", 10)))
	n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, From: 1, Through: 2})

	b.replica.getErr = errors.New("bad sector")
	for range 2 { // the first tick enters the epoch
		n.now.Mono += n.cfg.StatusInterval
		if err := b.Tick(n.now); errors.Is(err, b.replica.getErr) {
			return
		}
	}
	t.Error("Tick did not return the error of the read")
}

// A large value is replaced while its writer is being removed. The vector covers the value if the
// writer stays or if the value survives. A vector beyond the cutoff would differ from all others
// forever.
func TestVectorAdvancesAfterABallot(t *testing.T) {
	for _, tt := range []struct {
		name      string
		removed   bool
		surviving []membership.SeqRange
		covered   uint64
	}{
		{name: "the writer stays", covered: 2},
		{name: "the value survives", removed: true, surviving: []membership.SeqRange{{Through: 2}}, covered: 2},
		{name: "the value is discarded", removed: true, surviving: []membership.SeqRange{{Through: 1}}, covered: 1},
	} {
		n := newCluster(t, "a1", "a2", "a3")
		a, b, writer := n.sites[0], n.sites[1], n.sites[2]
		n.write(writer, "before", 10)
		n.run(5 * time.Second) // let the grantors settle
		n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
			_, chunk := m.(*gossip.Chunk)
			return chunk || (isMembership(m) && from == b.peer.ID)
		}
		n.writeLarge(writer, "large", 1)
		n.run(time.Second)
		n.forget(a, writer.peer.ID)
		n.run(100 * time.Millisecond)
		if !b.Membership().RejectsWrites(writer.peer.ID) {
			t.Fatal("b has not reported what it holds")
		}
		n.write(a, "large", 10)
		n.run(100 * time.Millisecond)
		n.now.Mono += n.cfg.StatusInterval // a tick is due when the epoch comes
		if tt.removed {
			for i := range tt.surviving {
				tt.surviving[i].Origin = writer.origin
			}
			n.adoptRemoval(b, writer, tt.surviving...)
		} else {
			n.adoptUnchangedEpoch(b)
		}
		n.run(time.Second)
		if got := b.replica.vector.At(writer.origin); got != tt.covered {
			t.Errorf("%s: b covers %d writes, want %d", tt.name, got, tt.covered)
		}
	}
}

// A write of the removed node arrives in the same step as the epoch that lets it survive.
func TestWriteComesWithTheEpoch(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	b, gone := n.sites[1], n.sites[2]
	n.lose = loseAll
	late := n.write(gone, "late", 10)
	n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, Through: 1})
	n.deliver("a1", b.peer.ID, logBatch(late))
	n.checkCovered(b, gone.origin, 1)
}

// A large value of a removed node may become complete only after the report. It stays invisible
// until the epoch says whether it survives.
func TestLargeValueOfRemovedMemberWaitsForEpoch(t *testing.T) {
	for _, tt := range []struct {
		name           string
		removed, shows bool
		through        uint64
	}{
		{"the member stays", false, true, 2},
		{"the value survives", true, true, 2},
		{"the value is discarded", true, false, 1},
	} {
		n := newCluster(t, "a1", "a2", "a3")
		a, b, gone := n.sites[0], n.sites[1], n.sites[2]
		n.write(gone, "before", 10)
		n.run(5 * time.Second) // let the grantors settle
		n.lose = func(from, _ store.NodeID, m gossip.Message) bool { return isMembership(m) && from == b.peer.ID }
		n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
			if _, chunk := m.(*gossip.Chunk); chunk {
				return 1500 * time.Millisecond
			}
			return 0
		}
		large := n.writeLarge(gone, "large", 1)
		n.run(time.Second)
		if !b.Downloading(large.Manifest.Upload) {
			t.Fatal("b downloads no large value")
		}
		n.forget(a, gone.peer.ID)
		n.run(100 * time.Millisecond)
		if !b.Membership().RejectsWrites(gone.peer.ID) {
			t.Fatal("b has not reported what it holds")
		}
		n.run(time.Second)
		if b.replica.entries[large.Key] != nil {
			t.Fatalf("%s: b shows a value that it did not report", tt.name)
		}
		if tt.removed {
			n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, Through: tt.through})
		} else {
			n.adoptUnchangedEpoch(b)
		}
		n.run(time.Second)
		n.checkCovered(b, gone.origin, tt.through)
		if shows := b.replica.entries[large.Key] == large; shows != tt.shows {
			t.Errorf("%s: b shows the value: %v, want %v", tt.name, shows, tt.shows)
		}
		if b.Downloading(large.Manifest.Upload) {
			t.Errorf("%s: b is still downloading the value", tt.name)
		}
	}
}

// A removal makes a node forget the downloads that its rows wait for. An incomplete large value
// above a gap must then arrive again: filling the gap does not cover it.
func TestRowsAboveAGapComeAgainAfterARemoval(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, b, gone := n.sites[0], n.sites[1], n.sites[2]
	n.write(a, "first", 10)
	n.write(gone, "survives", 10)
	n.run(time.Second)

	n.lose = func(_, to store.NodeID, m gossip.Message) bool {
		batch, isBatch := m.(*gossip.LogBatch)
		_, chunk := m.(*gossip.Chunk)
		return to == b.peer.ID && (chunk || (isBatch && batch.Origin == a.origin && batch.From == 1))
	}
	gap := n.write(a, "gap", 10)
	n.run(20 * time.Millisecond)
	large := n.writeLarge(a, "large", 1)
	n.writeLarge(gone, "discarded", 1)
	n.run(20 * time.Millisecond)
	if !b.Downloading(large.Manifest.Upload) {
		t.Fatal("b does not download the large value above the gap")
	}
	n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, Through: 1})
	n.run(20 * time.Millisecond)
	n.deliver("a1", "a2", logBatch(gap))
	n.checkCovered(b, a.origin, 2)
	n.lose = nil
	n.run(30 * time.Second)
	n.checkCovered(b, a.origin, 3)
}

// The same holds if the next row comes in the step that brings the epoch.
func TestRowAfterAnEpochSkipsNoLargeValue(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, b, gone := n.sites[0], n.sites[1], n.sites[2]
	n.write(gone, "survives", 10)
	n.run(time.Second)
	n.lose = loseChunks
	large := n.writeLarge(a, "large", 1)
	n.writeLarge(gone, "discarded", 1)
	n.run(20 * time.Millisecond)

	n.adoptRemoval(b, gone, membership.SeqRange{Origin: gone.origin, Through: 1})
	n.deliver("a1", "a2", logBatch(n.write(a, "next", 10)))
	n.checkCovered(b, a.origin, 0)
	n.lose = nil
	n.run(30 * time.Second)
	n.checkCovered(b, a.origin, 2)
	if b.replica.entries[large.Key] != large {
		t.Error("b never gets the large value")
	}
}

// The membership tracks connected nodes only while it has work to do, but Forget needs that
// information at any time.
func TestReachableNodeIsNotForgotten(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.Membership.Silence = 50 * time.Millisecond
	n := newUnclustered(t, cfg, "a1", "a2")
	a, b := n.sites[0], n.sites[1]
	a.Membership().Bootstrap()
	n.until("both are members", b.Membership().IsMember)
	for range 30 {
		n.run(100 * time.Millisecond)
		if err := a.Forget(n.now, []store.NodeID{b.peer.ID}, false); err == nil || !strings.Contains(err.Error(), "still had a connection") {
			t.Fatalf("Forget of a connected member = %v, want an error that says that it still had a connection", err)
		}
	}
}

// A new node joins a region whose only member was removed. It must not hold the region's lease
// before it has the writes acknowledged there.
func TestNewMemberOfAbandonedRegionWaits(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.GCMinAge = 100 * 365 * 24 * time.Hour // nothing becomes stable, so the new node needs no snapshot
	n := newClusterWith(t, cfg, "a1", "b1", "b2")
	gone, b := n.sites[0], n.sites[1]
	n.write(gone, "k", 10)
	n.run(time.Second)
	cut := isolate(gone.peer.ID)
	n.lose = cut
	n.forget(b, gone.peer.ID)
	n.run(5 * time.Second)
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return isLogBatch(m) || cut(from, to, m) }
	a := n.join("a2")
	n.run(5 * time.Second)
	if !a.Membership().IsMember() {
		t.Error("a2 was not admitted")
	}
	if a.Lease().Valid(n.now) {
		t.Error("a2 holds a lease, although it lacks a write")
	}
	n.lose = cut
	n.run(5 * time.Second)
	n.checkCovered(a, gone.origin, 1)
	if !a.Lease().Valid(n.now) {
		t.Error("a2 holds no lease, although it has every write")
	}
}
