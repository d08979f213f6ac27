package consistency_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

func TestBookmarksThatCover(t *testing.T) {
	mark := func(node string, seq uint64, wall clock.Time) store.Bookmark {
		v := store.Version{Timestamp: clock.Timestamp{Wall: wall}, Origin: store.Origin{Node: store.NodeID(node)}}
		return store.Bookmark{}.WithWrite(v, seq)
	}
	through := func(wall clock.Time) store.Bookmark { return store.Bookmark{Through: clock.Timestamp{Wall: wall}} }
	stable := func(wall clock.Time) store.Bookmark { return store.Bookmark{Stable: clock.Timestamp{Wall: wall}} }
	tests := []struct {
		name    string
		in, out store.Bookmark
		covers  bool
	}{
		{"the same write", mark("a", 2, 20), mark("a", 2, 20), true},
		{"a later write of the origin", mark("a", 2, 20), mark("a", 3, 30), true},
		{"an earlier write of the origin", mark("a", 2, 20), mark("a", 1, 10), false},
		{"a write of another origin", mark("a", 2, 20), mark("b", 3, 30), false},
		{"no bookmark in the response", mark("a", 2, 20), store.Bookmark{}, false},
		{"all writes through the write's timestamp", mark("a", 2, 20), through(20), true},
		{"all writes until just before the write", mark("a", 2, 20), through(19), false},
		{"a stable timestamp at the write", mark("a", 2, 20), stable(20), true},
		{"a stable timestamp before the write", mark("a", 2, 20), stable(19), false},
		{"a later time", through(20), through(30), true},
		{"an earlier time", through(20), through(19), false},
		{"a stable timestamp for a time", through(20), stable(20), true},
		{"a time for a stable timestamp", stable(20), through(30), false},
		{"one of two writes", mark("a", 2, 20).Merge(mark("b", 2, 20)), mark("a", 2, 20), false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h := &consistency.History{}
			coverage := consistency.CompareBookmarks(tt.in, tt.out)
			h.Add(consistency.Op{Node: h.Node("n", "r"), Key: "k", Kind: consistency.Get, Bookmark: coverage})
			f := consistency.Check(h, consistency.Options{}).Finding(consistency.MonotonicBookmarks)
			if f.Checked != 1 || f.Holds() != tt.covers {
				t.Errorf("checked %d bookmarks: %+v covers %+v = %v, want %v", f.Checked, tt.out, tt.in, f.Holds(), tt.covers)
			}
		})
	}
}

func TestLevel(t *testing.T) {
	tests := []struct {
		name, text string
		want       []consistency.Property
	}{
		{"an empty history", "", nil},
		{"a fresh read", `
0-1 s0 a put x 10@a
2-3 s1 b get x 10@a`, []consistency.Property{consistency.Linearizable}},
		{"a stale read in another session", `
0-1 s0 a put x 10@a
2-3 s1 b get x -`, []consistency.Property{consistency.Causal, consistency.NoLWWInversion}},
		{"a reader sees the second write but not the first", `
0-1 s0 a put x 10@a
2-3 s0 a put y 20@a
4-5 s1 b get y 20@a
6-7 s1 b get x -`, []consistency.Property{
			consistency.NoLWWInversion, consistency.WritesFollowReads, consistency.ReadYourWrites, consistency.MonotonicReads,
		}},
		{"a session misses its own write", `
0-1 s0 a put x 10@a
2-3 s0 b get x -`, []consistency.Property{
			consistency.NoLWWInversion, consistency.MonotonicWrites, consistency.WritesFollowReads, consistency.MonotonicReads,
		}},
		{"a later write has an older version", `
0-1 s0 a put x 20@a
2-3 s1 b put x 10@b
4-5 s2 b get x 10@b`, []consistency.Property{consistency.Causal}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := parse(t, tt.text)
			if got := consistency.Check(&r.history, r.options).Level(); !slices.Equal(got, tt.want) {
				t.Errorf("Level() = %q, want %q", got, tt.want)
			}
		})
	}
}

func TestAvailability(t *testing.T) {
	h := &consistency.History{}
	a := h.Node("a", "east")
	b := h.Node("b", "west")
	key := "k"
	for at := range time.Duration(10) {
		get := consistency.Op{Session: consistency.NoSession, Key: key, Kind: consistency.Get, Invoked: at}

		slow := get // takes 0, 1 or 2 ns
		slow.Node = a
		slow.Returned = at + at%3
		h.Add(slow)

		flaky := get // fails every other time
		flaky.Node = b
		flaky.Returned = at
		if at%2 == 1 {
			flaky.Outcome = consistency.Fail
		}
		h.Add(flaky)
	}
	r := consistency.Check(h, consistency.Options{Deadline: 1})
	want := []consistency.RegionAvailability{
		{Region: "east", Kind: consistency.Get, Asked: 10, Answered: 7},
		{Region: "west", Kind: consistency.Get, Asked: 10, Answered: 5},
	}
	if !slices.Equal(r.Availability, want) {
		t.Errorf("Availability = %+v, want %+v", r.Availability, want)
	}
	f := r.Finding(consistency.Availability)
	if f.Violations != 8 || f.Checked != 20 {
		t.Errorf("%d of %d operations are violations, want 8 of 20", f.Violations, f.Checked)
	}
	if !slices.Equal(f.Witness, []uint32{3}) {
		t.Errorf("the witness is %d, want operation 3, the first that fails", f.Witness)
	}
}

// Operations that did not succeed in time are counted by reason.
func TestRefusals(t *testing.T) {
	h := &consistency.History{}
	a := h.Node("a", "east")
	key := "k"
	for i, op := range []consistency.Op{
		{Returned: 1},
		{Returned: 9},
		{Outcome: consistency.Info},
		{Outcome: consistency.Fail, Refusal: "disk full"},
		{Outcome: consistency.Fail, Refusal: "disk full"},
		{Outcome: consistency.Fail},
	} {
		op.Node = a
		op.Key = key
		op.Session = i
		h.Add(op)
	}
	want := []consistency.Refusal{
		{Region: "east", Reason: "disk full", Count: 2},
		{Region: "east", Reason: "no response", Count: 1},
		{Region: "east", Reason: "refused", Count: 1},
		{Region: "east", Reason: "responded after more than 5ns", Count: 1},
	}
	if r := consistency.Check(h, consistency.Options{Deadline: 5}); !slices.Equal(r.Refusals, want) {
		t.Errorf("Refusals = %+v, want %+v", r.Refusals, want)
	}
}

// Checked counts only the reads after a delete that must stay visible.
func TestResurrectionCountsOnlyCheckedReads(t *testing.T) {
	h := &consistency.History{}
	a := h.Node("a", "a")
	kept := "kept"
	deleted := "deleted"
	h.Add(consistency.Op{Node: a, Key: deleted, Kind: consistency.Delete, Invoked: 1, Returned: 2, Version: version("1@a")})
	for began := range time.Duration(10) {
		for _, key := range []string{kept, deleted} {
			h.Add(consistency.Op{Node: a, Key: key, Kind: consistency.Get, Invoked: began, Returned: began})
		}
	}
	for name, o := range map[string]consistency.Options{"by grace": {Grace: 4}, "after convergence": {ConvergedAt: 6}} {
		if f := consistency.Check(h, o).Finding(consistency.NoResurrection); f.Checked != 3 {
			t.Errorf("%s: checked %d reads, want the 3 from moment 7 on", name, f.Checked)
		}
	}
}

// Two complementary scopes together find the same as no scope.
func TestScopesArePartsOfTheWhole(t *testing.T) {
	byKey := []consistency.Property{consistency.Convergence, consistency.NoLostAckedWrite}
	violations := 0
	for seed := range uint64(500) {
		r := random(seed)
		whole := consistency.Check(&r.history, r.options)
		for name, parts := range map[string][2]consistency.Scope{
			"nodes":   {{Nodes: []uint32{0}}, {Nodes: []uint32{1, 2, 3}}},
			"time":    {{To: 7}, {From: 7}},
			"windows": {{Except: []consistency.Window{{From: 3, To: 9}}}, {From: 3, To: 9}},
		} {
			var got [2]*consistency.Report
			for i, scope := range parts {
				o := r.options
				o.Scope = scope
				got[i] = consistency.Check(&r.history, o)
			}
			for i, f := range whole.Findings {
				a, b := got[0].Findings[i], got[1].Findings[i]
				if slices.Contains(byKey, f.Property) {
					continue
				}
				violations += int(min(a.Violations, b.Violations))
				if a.Checked+b.Checked != f.Checked || a.Violations+b.Violations != f.Violations {
					t.Errorf("seed %d, %s by %s: %d of %d and %d of %d, want %d of %d together\n%s", seed, f.Property, name,
						a.Violations, a.Checked, b.Violations, b.Checked, f.Violations, f.Checked, r.text())
				}
			}
			if a, b := got[0].Staleness.Reads, got[1].Staleness.Reads; a+b != whole.Staleness.Reads {
				t.Errorf("seed %d: %d and %d reads by %s, want %d together", seed, a, b, name, whole.Staleness.Reads)
			}
		}
	}
	if violations < 50 {
		t.Errorf("only %d violations in both parts: too few for this test", violations)
	}
}

// With ReplicatedOnly, a write acknowledged by one node may be lost.
func TestReplicatedOnly(t *testing.T) {
	for _, tt := range []struct {
		write          string
		replicatedOnly bool
		lost           uint64
	}{
		{write: "", replicatedOnly: false, lost: 1},
		{write: "", replicatedOnly: true, lost: 1},
		{write: " local", replicatedOnly: false, lost: 1},
		{write: " local", replicatedOnly: true, lost: 0},
	} {
		r := parse(t, "0-1 s0 a put x 1@a\n2-3 s0 a put x 2@a"+tt.write+"\nfinal-node b\nfinal-version b x 1@a")
		r.options.Scope.ReplicatedOnly = tt.replicatedOnly
		if f := consistency.Check(&r.history, r.options).Finding(consistency.NoLostAckedWrite); f.Violations != tt.lost {
			t.Errorf("put%s, ReplicatedOnly %v: %d keys lost a write, want %d: %s",
				tt.write, tt.replicatedOnly, f.Violations, tt.lost, f.Message)
		}
	}
}

// SkewedNodes are exempt from HLCBounded.
func TestSkewedNodes(t *testing.T) {
	r := parse(t, "0-1 s0 a put x 200@a\n0-1 s1 b put y 300@b")
	r.options.MaxOffset = 50
	r.options.SkewedNodes = []uint32{0}
	f := consistency.Check(&r.history, r.options).Finding(consistency.HLCBounded)
	if f.Checked != 1 || !slices.Equal(f.Witness, []uint32{1}) {
		t.Errorf("%d were checked and the witness is %d, want 1 and operation 1", f.Checked, f.Witness)
	}
}

// TestMessage pins the text of violations.
func TestMessage(t *testing.T) {
	r := parse(t, "0-1 s0 a put x 10@a\n2-3 s0 b list x -\n2-3 someone b get x -\n4-5 s0 b delete x 5@b")
	report := consistency.Check(&r.history, consistency.Options{MaxStaleness: 1})
	for p, want := range map[consistency.Property]string{
		consistency.ReadYourWrites: "session 0 listed x at b (operation 1) and found nothing, " +
			"but its session had already written 10ns@a (operation 0)",
		consistency.MonotonicWrites: "session 0 deleted x at b (operation 3) as 5ns@b, " +
			"but its session had already written 10ns@a (operation 0)",
		consistency.NoLWWInversion: "session 0 deleted x at b (operation 3) as 5ns@b, " +
			"but an operation that ended before it began had seen 10ns@a (operation 0)",
		consistency.BoundedStaleness: "",
	} {
		if got := report.Finding(p).Message; got != want {
			t.Errorf("%s says %q, want %q", p, got, want)
		}
	}
}
