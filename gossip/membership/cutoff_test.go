package membership_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// originOf returns the first origin of a node.
func originOf(id store.NodeID) store.Origin { return originFrom(id, 1) }

// originFrom returns the origin of a node that began at the given wall time.
func originFrom(id store.NodeID, wall int64) store.Origin {
	return store.Origin{Node: id, Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: clock.Time(wall)}}}
}

// remove forces the removal of gone, and returns the record of the first of them.
func (w *net) remove(t *testing.T, gone ...*site) membership.Removed {
	t.Helper()
	var ids []store.NodeID
	for _, s := range gone {
		ids = append(ids, s.id)
	}
	if err := w.sites[0].membership.Forget(w.now, ids, forced); err != nil {
		t.Fatalf("Forget(%v) = %v", ids, err)
	}
	if !w.until(2*time.Minute, func() bool { return w.removed(ids[0]) }) {
		t.Fatalf("%s is still a member", ids[0])
	}
	removed, _ := w.sites[0].disk.Epoch.WasRemoved(ids[0])
	return removed
}

// A span is the writes (from, through] of an origin.
type span struct{ from, through uint64 }

// ranges returns the given spans of an origin.
func ranges(of store.Origin, spans ...span) (all []membership.SeqRange) {
	for _, s := range spans {
		all = append(all, membership.SeqRange{Origin: of, From: s.from, Through: s.through})
	}
	return all
}

// beforeAllOrigins is a resolved timestamp with which a site has garbage collected no origin.
var beforeAllOrigins = clock.Timestamp{Wall: -1}

// Writes above a gap survive too.
func TestUnionOfReportsCounts(t *testing.T) {
	seeds := uint64(30)
	if !testenv.Long() {
		seeds = 5
	}
	for seed := range seeds {
		w := grownNet(t, seed, 5)
		w.loss = 0.2
		gone := w.sites[4]
		first, second := originOf(gone.id), originFrom(gone.id, 2)
		w.sites[0].held = append(ranges(first, span{0, 3}), ranges(second, span{4, 5})...)
		w.sites[1].held = ranges(first, span{0, 5}, span{7, 9})
		w.sites[2].held = ranges(first, span{0, 1}, span{5, 6}, span{8, 12})
		w.sites[3].held = ranges(first, span{14, 15})
		gone.held = ranges(first, span{0, 99}) // its own report does not count
		for _, s := range w.sites {
			s.resolved = beforeAllOrigins
		}
		removed := w.remove(t, gone)
		want := append(ranges(first, span{0, 6}, span{7, 12}, span{14, 15}), ranges(second, span{4, 5})...)
		if !slices.Equal(removed.Ranges, want) {
			t.Fatalf("seed %d: the ranges are %v, want %v", seed, removed.Ranges, want)
		}
		e := &w.sites[0].disk.Epoch
		var discarded []uint64
		for seq := range uint64(17) {
			if seq > 0 && e.IsDiscarded(first, seq) {
				discarded = append(discarded, seq)
			}
		}
		if want := []uint64{7, 13, 14, 16}; !slices.Equal(discarded, want) {
			t.Errorf("seed %d: the discarded writes are %v, want %v", seed, discarded, want)
		}
		if last, hasCutoff := e.Cutoff(first); last != 15 || !hasCutoff {
			t.Errorf("seed %d: Cutoff = %d, %v, want 15", seed, last, hasCutoff)
		}
		if w.failure != "" {
			t.Fatalf("seed %d: %s", seed, w.failure)
		}
	}
}

// A client that has seen write 5 may have seen every write before it, so a discarded write below 5
// invalidates its bookmark.
func TestBookmarkPastADiscardedWriteIsLost(t *testing.T) {
	gap, tail := originOf("gap"), originOf("tail")
	e := membership.Epoch{Number: 2, Removed: []membership.Removed{
		{Node: "gap", Resolved: clock.Timestamp{Wall: 5}, Ranges: ranges(gap, span{0, 3}, span{4, 6})},
		{Node: "tail", Ranges: ranges(tail, span{2, 6})},
	}}
	for _, tt := range []struct {
		name   string
		origin store.Origin
		seq    uint64
		want   bool
	}{
		{"a write before the discarded one", gap, 3, false},
		{"the discarded write", gap, 4, true},
		{"a surviving write after the discarded one", gap, 5, true},
		{"a write after the cutoff", gap, 7, true},
		{"a surviving write of a log whose start is discarded", tail, 3, true},
		{"a write of a garbage collected origin", originFrom("gap", 5), 9, false},
		{"a write of an origin that no member had", originFrom("gap", 6), 1, true},
		{"a write of a member", originOf("member"), 9, false},
	} {
		if got := e.DiscardsAny(tt.origin, tt.seq); got != tt.want {
			t.Errorf("%s: DiscardsAny(%v, %d) = %v, want %v", tt.name, tt.origin, tt.seq, got, tt.want)
		}
	}
}

// A write is discarded when the only member that has it is removed too. Other epochs do not affect
// it.
func TestUnionShrinksWithItsHolders(t *testing.T) {
	w := grownNet(t, 1, 5)
	first := w.sites[4]
	for i := 4; i >= 3; i-- {
		w.sites[i].down = true
		w.remove(t, w.sites[i])
		removed, _ := w.sites[0].disk.Epoch.WasRemoved(first.id)
		if want := ranges(originOf(first.id), span{0, uint64(i)}); !slices.Equal(removed.Ranges, want) {
			t.Errorf("without %s, the ranges of %s are %v, want %v", w.sites[i].id, first.id, removed.Ranges, want)
		}
	}
	w.sites[2].held = nil
	w.add("new", "", "r0")
	if !w.until(30*time.Second, func() bool { return w.allInclude("new") }) {
		t.Fatal("the newcomer is not a member")
	}
	removed, _ := w.sites[0].disk.Epoch.WasRemoved(first.id)
	if want := ranges(originOf(first.id), span{0, 3}); !slices.Equal(removed.Ranges, want) {
		t.Errorf("with a newcomer, the ranges of %s are %v, want %v", first.id, removed.Ranges, want)
	}
}

// The only member that has an origin has resolved its start, and is removed next. The origin is
// then in no range, like one that was garbage collected before, but its writes are discarded.
func TestOriginOfARemovedHolderIsDiscarded(t *testing.T) {
	w := grownNet(t, 1, 5)
	writer, holder := w.sites[4], w.sites[3]
	collected, lost := originFrom(writer.id, 100), originFrom(writer.id, 101)
	for _, s := range w.sites {
		s.resolved = collected.Incarnation.Start
	}
	holder.resolved = clock.Timestamp{Wall: 200}
	holder.held = append(holder.held, ranges(lost, span{0, 2})...)

	e := &w.sites[0].disk.Epoch
	writer.down = true
	w.remove(t, writer)
	if e.IsDiscarded(lost, 1) {
		t.Fatal("a write is discarded although a member has it")
	}
	holder.down = true
	w.remove(t, holder)
	if !e.IsDiscarded(lost, 1) {
		t.Error("a write survives although no member has it")
	}
	if e.IsDiscarded(collected, 1) {
		t.Error("a write of a collected origin is discarded")
	}
}

// Nodes that are removed together do not count as holders, because they may never return.
func TestRemovedTogetherHoldNothingOfEachOther(t *testing.T) {
	for seed := range uint64(10) {
		w := grownNet(t, seed, 5)
		gone := []*site{w.sites[3], w.sites[4]}
		w.remove(t, gone...)
		for _, s := range gone {
			removed, _ := w.sites[0].disk.Epoch.WasRemoved(s.id)
			if want := ranges(originOf(s.id), span{0, 3}); !slices.Equal(removed.Ranges, want) {
				t.Errorf("seed %d: the ranges of %s are %v, want %v, which a remaining member holds", seed, s.id, removed.Ranges, want)
			}
		}
	}
}

// An origin is absent from all reports either because it was garbage collected, and then all of it
// survives, or because no member has it, and then it is discarded. The highest resolved timestamp
// distinguishes the two cases.
func TestCollectedOriginsSurviveInFull(t *testing.T) {
	for seed := range uint64(10) {
		w := grownNet(t, seed, 5)
		for i, s := range w.sites {
			s.resolved = clock.Timestamp{Wall: clock.Time(100 + i)} // the highest of a remaining member is 103
		}
		gone := w.sites[4]
		w.remove(t, gone)
		e := w.sites[0].disk.Epoch
		for _, tt := range []struct {
			origin    store.Origin
			last      uint64
			hasCutoff bool
		}{
			{originOf(gone.id), 4, true},
			{originFrom(gone.id, 103), 0, false},
			{originFrom(gone.id, 104), 0, true},
			{originOf(w.sites[1].id), 0, false},
		} {
			if last, hasCutoff := e.Cutoff(tt.origin); last != tt.last || hasCutoff != tt.hasCutoff {
				t.Errorf("seed %d: Cutoff(%v) = %d, %v, want %d, %v", seed, tt.origin, last, hasCutoff, tt.last, tt.hasCutoff)
			}
			if got := e.IsDiscarded(tt.origin, tt.last+1); got != tt.hasCutoff {
				t.Errorf("seed %d: IsDiscarded(%v, %d) = %v, want %v", seed, tt.origin, tt.last+1, got, tt.hasCutoff)
			}
		}
	}
}

// A newcomer may hold a part of an origin that all others have collected.
func TestNewcomerSetsNoCutoffForCollectedOrigins(t *testing.T) {
	w := grownNet(t, 1, 5)
	gone, newcomer := w.sites[4], w.sites[3]
	collected := originFrom(gone.id, 2)
	newcomer.held = append(newcomer.held, ranges(collected, span{0, 2})...)
	for _, s := range w.sites[:3] {
		s.resolved = clock.Timestamp{Wall: 100}
	}
	w.remove(t, gone)
	if w.sites[0].disk.Epoch.IsDiscarded(collected, 3) {
		t.Error("write 3 of a collected origin is discarded")
	}
}

// A remaining member may have applied a write that is far ahead.
func TestMaxTimestampIsAboveAllSurvivingWrites(t *testing.T) {
	w := grownNet(t, 1, 4)
	gone := w.sites[3]
	high := clock.Timestamp{Wall: clock.Time(time.Hour)}
	w.sites[2].lastTimestamp = high
	removed := w.remove(t, gone)
	if removed.MaxTimestamp.Compare(high) <= 0 {
		t.Errorf("MaxTimestamp = %v, want it above %v, which a remaining member had applied", removed.MaxTimestamp, high)
	}
	e := &w.sites[0].disk.Epoch
	before := removed.MaxTimestamp
	before.Wall--
	for _, tt := range []struct {
		of     store.NodeID
		stable clock.Timestamp
		want   bool
	}{{gone.id, removed.MaxTimestamp, true}, {gone.id, before, false}, {w.sites[1].id, removed.MaxTimestamp, false}} {
		if got := e.IsCollectable(originOf(tt.of), tt.stable); got != tt.want {
			t.Errorf("IsCollectable(log of %s, %v) = %v, want %v", tt.of, tt.stable, got, tt.want)
		}
	}
}

// A member that installs a snapshot cannot report yet.
func TestReportWaitsForTheSnapshot(t *testing.T) {
	w := grownNet(t, 1, 5)
	gone, busy := w.sites[4], w.sites[3]
	gone.down = true
	busy.inSnapshot = true
	if err := w.sites[0].membership.Forget(w.now, []store.NodeID{gone.id}, forced); err != nil {
		t.Fatal(err)
	}
	if w.until(10*time.Second, func() bool { return w.removed(gone.id) }) {
		t.Fatalf("%s was removed without a member's report", gone.id)
	}
	if len(busy.disk.RejectedNodes) > 0 {
		t.Errorf("the member without a report rejects the writes of %v", busy.disk.RejectedNodes)
	}
	busy.inSnapshot = false
	if !w.until(time.Minute, func() bool { return w.removed(gone.id) }) {
		t.Error("the removal does not continue after the snapshot")
	}
}

func TestReporterRejectsWritesUntilTheNextEpoch(t *testing.T) {
	w := grownNet(t, 1, 6)
	earlier := w.sites[5]
	gone := w.sites[4]
	reporter := w.sites[1]
	w.remove(t, earlier)
	earlier.down = true
	gone.down = true
	w.run(5 * time.Second)
	if reporter.membership.RejectsWrites(earlier.id) {
		t.Fatalf("%s rejects writes of %s without an open ballot", reporter.id, earlier.id)
	}
	if err := w.sites[0].membership.Forget(w.now, []store.NodeID{gone.id}, forced); err != nil {
		t.Fatal(err)
	}
	w.sites[3].down = true // does not report
	w.until(3*time.Second, func() bool { return reporter.membership.RejectsWrites(gone.id) })
	for _, when := range []string{"after its report", "after a restart"} {
		for _, id := range []store.NodeID{gone.id, earlier.id} {
			if !reporter.membership.RejectsWrites(id) {
				t.Errorf("%s %s accepts writes of %s", when, reporter.id, id)
			}
		}
		if reporter.membership.RejectsWrites(w.sites[3].id) {
			t.Errorf("%s %s rejects writes of a remaining member", when, reporter.id)
		}
		w.boot(reporter)
	}
	// After failed ballots, an epoch without any change ends the rejection of writes.
	if !w.until(time.Minute, func() bool { return !reporter.membership.RejectsWrites(gone.id) }) {
		t.Error("writes are still rejected after a failed removal")
	}
	if _, member := reporter.disk.Epoch.Member(gone.id); !member {
		t.Errorf("%s was removed though a member had not reported", gone.id)
	}
}

// scatteredRanges returns n ranges of origin with gaps between them, from number first on.
func scatteredRanges(origin store.Origin, first uint64, n int) (ranges []membership.SeqRange) {
	for i := range uint64(n) {
		ranges = append(ranges, membership.SeqRange{Origin: origin, From: first + 2*i, Through: first + 2*i + 1})
	}
	return ranges
}

// The limit holds for each report and for their union. Until then members start few ballots.
func TestRangesAreBounded(t *testing.T) {
	for _, tt := range []struct {
		name          string
		first, second int
		removed       bool
	}{
		{"the union is at the limit", membership.MaxRanges - 1, 1, true},
		{"one report exceeds the limit", membership.MaxRanges + 1, 0, false},
		{"the union exceeds the limit", membership.MaxRanges, 1, false},
	} {
		w := grownNet(t, 1, 3)
		gone := w.sites[2]
		w.sites[0].held = scatteredRanges(originOf(gone.id), 0, tt.first)
		w.sites[1].held = scatteredRanges(originOf(gone.id), 2*uint64(tt.first), tt.second) // above those
		for _, s := range w.sites {
			s.resolved = beforeAllOrigins
		}
		if err := w.sites[0].membership.Forget(w.now, []store.NodeID{gone.id}, forced); err != nil {
			t.Fatal(err)
		}
		before := w.sites[0].disk.Epoch.Number
		if got := w.until(20*time.Second, func() bool { return w.removed(gone.id) }); got != tt.removed {
			t.Errorf("%s: removed: %v, want %v", tt.name, got, tt.removed)
		}
		if epochs := w.sites[0].disk.Epoch.Number - before; epochs > 5 {
			t.Errorf("%s: %d epochs in 20 s, want at most 5", tt.name, epochs)
		}
		w.sites[0].held = nil // it has pulled the missing writes
		if !w.until(time.Minute, func() bool { return w.removed(gone.id) }) {
			t.Errorf("%s: a minute after the gaps are filled the node is still a member", tt.name)
		}
	}
}

func TestRemovedAreBounded(t *testing.T) {
	e := membership.Epoch{Number: membership.MaxRemoved + 9, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}}}
	for i := range membership.MaxRemoved {
		e.Removed = append(e.Removed, membership.Removed{Node: store.NodeID(fmt.Sprintf("n%04d", i)), Epoch: uint64(i + 2)})
	}
	e.Removed[0].Epoch, e.Removed[7].Epoch = e.Removed[7].Epoch, e.Removed[0].Epoch // the oldest is not the first
	w := newNet(1, 0, 1)
	a, b := w.add("a", "", "r"), w.add("b", "", "r")
	a.disk.Epoch = e
	b.disk.Epoch = e
	w.boot(a)
	w.boot(b)
	w.remove(t, b)
	got := &a.disk.Epoch
	if _, kept := got.WasRemoved("n0007"); kept {
		t.Error("the epoch still lists the member that was removed first")
	}
	if len(got.Removed) != membership.MaxRemoved {
		t.Errorf("the epoch lists %d removed members, want %d", len(got.Removed), membership.MaxRemoved)
	}
}

func TestRemovedNodeStaysOut(t *testing.T) {
	w := grownNet(t, 1, 3)
	leaver := w.sites[2]
	leaver.membership.Leave(w.now)
	if !w.until(20*time.Second, func() bool { return w.allExclude(leaver.id) }) {
		t.Fatal("the leaving node is still a member")
	}
	if !leaver.membership.Left() {
		t.Error("Left = false after the removal, want true")
	}
	w.boot(leaver)
	if w.until(20*time.Second, func() bool { return !w.allExclude(leaver.id) }) {
		t.Error("the removed node is a member again")
	}
	if _, knows := leaver.disk.Epoch.WasRemoved(leaver.id); !knows {
		t.Error("the node does not know that it was removed")
	}
}

// No member has received the request to leave, so nothing else calls for a new epoch. The node has
// to decide one without any change, or it would never know that the request has expired.
func TestNodeThatStaysDecidesNextEpoch(t *testing.T) {
	w := grownNet(t, 1, 3)
	w.run(time.Minute) // the grantors settle
	staying := w.sites[2].membership
	staying.Leave(w.now)
	staying.Stay(w.now)
	if !staying.LeavePending() {
		t.Fatal("the request is not pending")
	}
	if !w.until(20*time.Second, func() bool { return !staying.LeavePending() }) {
		t.Error("the request is still pending")
	}
	if !staying.IsMember() {
		t.Error("the node was removed")
	}
}

// Without a tombstone, the restore of a removed node's file could not tell a deleted key from one
// that never arrived.
func TestRemovalHoldsBackCollection(t *testing.T) {
	at := func(wall clock.Time) clock.Timestamp { return clock.Timestamp{Wall: wall} }
	epoch := membership.Epoch{Removed: []membership.Removed{{Node: "a", Resolved: at(10), MaxTimestamp: at(50)}}}
	for _, tt := range []struct{ limit, want clock.Time }{{5, 5}, {49, 10}, {50, 50}} {
		if got := epoch.StableLimit(at(tt.limit)); got != at(tt.want) {
			t.Errorf("StableLimit(%d) = %d, want %d", tt.limit, got.Wall, tt.want)
		}
	}
}
