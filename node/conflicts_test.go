package node_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
)

// A testNode is a node whose writes the test delivers by hand, and which records its conflicts. The
// tests give each write a distinct value, and refer to the write by that value.
type testNode struct {
	*node.Node
	// sent and names are shared by all nodes of a test.
	sent     map[string]*gossip.LogBatch // the log batch of each write, by value
	names    map[store.Version]string    // the value of each write, by version
	reported []string                    // the conflicts in the node's events
	listed   []node.ConflictResolved     // the conflicts in the node's latest read view
}

// relay is the only peer of each testNode. It receives all log batches, and the test delivers them
// in its name.
const relay store.NodeID = "relay"

// newTestNodes returns nodes with these names and new stores.
func newTestNodes(t *testing.T, ids ...store.NodeID) map[store.NodeID]*testNode {
	t.Helper()
	sent := map[string]*gossip.LogBatch{}
	names := map[store.Version]string{}
	all := map[store.NodeID]*testNode{}
	for _, id := range ids {
		n := &testNode{sent: sent, names: names}
		n.start(t, id, bootstrapped(t, id))
		all[id] = n
	}
	return all
}

func (n *testNode) start(t *testing.T, id store.NodeID, st store.Store) {
	t.Helper()
	cfg := config(id)
	cfg.Bootstrap = true
	cfg.Observe = func(e node.Event) {
		if c, ok := e.(node.ConflictResolved); ok {
			n.reported = append(n.reported, n.describe(c))
		}
	}
	var err error
	if n.Node, err = node.New(cfg, st); err != nil {
		t.Fatalf("New: %v", err)
	}
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: relay}})
}

// describe formats c as "loser<winner", using the values of its two writes. A question mark means
// uncertain.
func (n *testNode) describe(c node.ConflictResolved) string {
	text := fmt.Sprintf("%s<%s", n.names[c.Loser], n.names[c.Winner])
	if c.Uncertain {
		text += "?"
	}
	return text
}

// put writes value to the key k.
func (n *testNode) put(t *testing.T, now clock.Reading, value string) {
	t.Helper()
	n.write(t, now, value, put("k", value))
}

// delete deletes the key k. The write has name as its value, which the tombstone must not keep.
func (n *testNode) delete(t *testing.T, now clock.Reading, name string) {
	t.Helper()
	n.write(t, now, name, node.Write{Key: key("k"), Value: []byte(name), Delete: true})
}

func (n *testNode) write(t *testing.T, now clock.Reading, value string, w node.Write) {
	t.Helper()
	out := write(t, n.Node, now, w)
	n.names[out.Replies[0].Version] = value
	n.sent[value] = logBatches(out)[0]
	n.listed = out.ReadView.Conflicts
}

// receive delivers the batches of values to n, each in its own step.
func (n *testNode) receive(t *testing.T, now clock.Reading, values ...string) {
	t.Helper()
	for _, v := range values {
		n.Apply(now, node.Received{From: relay, Message: n.sent[v]})
		if out := commit(t, n.Node); out.ReadView != nil {
			n.listed = out.ReadView.Conflicts
		}
	}
}

// wantConflicts checks the conflicts that n has reported, and those that it lists.
func (n *testNode) wantConflicts(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(n.reported, " "); got != want {
		t.Errorf("reported conflicts = %q, want %q", got, want)
	}
	var listed []string
	for _, c := range n.listed {
		listed = append(listed, n.describe(c))
	}
	if got := strings.Join(listed, " "); got != want {
		t.Errorf("listed conflicts = %q, want %q", got, want)
	}
}

func TestConcurrentWriteIsReportedAsConflict(t *testing.T) {
	nodes := newTestNodes(t, "a", "b", "c", "d")
	nodes["a"].put(t, at(10), "older")
	nodes["b"].put(t, at(11), "newer")
	nodes["a"].receive(t, at(12), "newer", "newer")
	nodes["b"].receive(t, at(12), "older", "older")
	nodes["c"].receive(t, at(12), "older", "newer", "older")
	nodes["d"].receive(t, at(12), "newer")
	// A row from a third origin merges the same two entries again.
	older := nodes["a"].sent["older"]
	third := &gossip.LogBatch{Origin: older.Origin, Rows: []gossip.BatchRow{{Timestamp: timestamp(9)}}, Entries: older.Entries}
	third.Origin.Node = "third"
	nodes["c"].Apply(at(13), node.Received{From: relay, Message: third})
	commit(t, nodes["c"].Node)
	for _, id := range []store.NodeID{"a", "b", "c"} {
		nodes[id].wantConflicts(t, "older<newer")
	}
	nodes["d"].wantConflicts(t, "")
}

// An overwritten value is gone, so a conflict includes the first bytes of both values.
func TestConflictKeepsBothValues(t *testing.T) {
	nodes := newTestNodes(t, "a", "b")
	nodes["a"].put(t, at(10), strings.Repeat("é", 40))
	nodes["b"].delete(t, at(11), "deletion")
	nodes["a"].receive(t, at(12), "deletion")
	got := nodes["a"].listed[0]
	if want := (node.Excerpt{Bytes: 80, Prefix: strings.Repeat("é", 32), Part: node.Binary(strings.Repeat("é", 40))}); got.LoserExcerpt != want {
		t.Errorf("LoserExcerpt = %+v, want %+v", got.LoserExcerpt, want)
	}
	if want := (node.Excerpt{Deleted: true}); got.WinnerExcerpt != want {
		t.Errorf("WinnerExcerpt = %+v, want %+v", got.WinnerExcerpt, want)
	}
}

func TestConflictShowsWhereValuesDiffer(t *testing.T) {
	for shared, want := range map[int]int{0: 64, 300: 364, 5000: 1024} {
		nodes := newTestNodes(t, "a", "b")
		start, end := strings.Repeat("x", shared), strings.Repeat("y", 100)
		nodes["a"].put(t, at(10), start+"a"+end)
		nodes["b"].put(t, at(11), start+"b"+end)
		nodes["a"].receive(t, at(12), start+"b"+end)
		got := nodes["a"].listed[0]
		if len(got.LoserExcerpt.Prefix) != want || len(got.WinnerExcerpt.Prefix) != want {
			t.Errorf("after %d equal bytes, the excerpts are %+v and %+v, want %d bytes", shared, got.LoserExcerpt, got.WinnerExcerpt, want)
		}
	}
}

func TestConflictKeepsSmallValueWholeAndLongOneWhereItDiffers(t *testing.T) {
	for _, c := range []struct {
		name, start, end string
		offset, length   int
	}{
		{"1 KiB", strings.Repeat("x", 1023), "", 0, 1024},
		{"binary", "\xff\x00", "\x80", 0, 4},
		{"an early difference", "x", strings.Repeat("y", 5000), 0, 1024},
		{"a difference at the end of the first KiB", strings.Repeat("x", 1023), "y", 959, 66},
		{"a late difference", strings.Repeat("x", 3000), strings.Repeat("y", 3000), 2936, 1024},
		{"characters of three bytes", strings.Repeat("€", 1000), "", 2934, 67},
	} {
		nodes := newTestNodes(t, "a", "b")
		lost, won := c.start+"a"+c.end, c.start+"b"+c.end
		nodes["a"].put(t, at(10), lost)
		nodes["b"].put(t, at(11), won)
		nodes["a"].receive(t, at(12), won)
		text, err := json.Marshal(nodes["a"].listed[0].LoserExcerpt)
		if err != nil {
			t.Fatal(err)
		}
		var got node.Excerpt
		if err := json.Unmarshal(text, &got); err != nil {
			t.Fatal(err)
		}
		if want := lost[c.offset:][:c.length]; got.Offset != c.offset || string(got.Part) != want {
			t.Errorf("%s: got %q at %d, want %q at %d", c.name, got.Part, got.Offset, want, c.offset)
		}
	}
}

func TestDeletesConflictLikePuts(t *testing.T) {
	nodes := newTestNodes(t, "a", "b")
	nodes["a"].delete(t, at(10), "deletion")
	nodes["b"].put(t, at(11), "put")
	nodes["a"].receive(t, at(12), "put")
	nodes["a"].wantConflicts(t, "deletion<put")
	nodes["a"].delete(t, at(13), "second deletion")
	nodes["b"].put(t, at(12), "meanwhile")
	nodes["b"].receive(t, at(13), "second deletion")
	nodes["b"].wantConflicts(t, "meanwhile<second deletion")
}

// Two writes do not conflict if the winner's origin had seen the loser, in whatever order the two
// arrive.
func TestOverwriteOfSeenWriteIsNoConflict(t *testing.T) {
	tests := []struct {
		name  string
		steps func(t *testing.T, nodes map[store.NodeID]*testNode)
		want  string // the conflicts that d has at the end
	}{
		{"the writer had stored the loser", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].receive(t, at(11), "one")
			nodes["b"].put(t, at(12), "two")
			nodes["d"].receive(t, at(13), "one", "two", "one")
		}, ""},
		{"both writes have the same origin", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["a"].put(t, at(11), "two")
			nodes["d"].receive(t, at(13), "two", "one", "two")
		}, ""},
		{"the writer had stored a write that replaced the loser", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].receive(t, at(11), "one")
			nodes["b"].put(t, at(12), "two")
			nodes["c"].receive(t, at(13), "two")
			nodes["c"].put(t, at(14), "three")
			nodes["d"].receive(t, at(15), "one", "three", "two", "one")
		}, ""},
		{"the writer had discarded the loser as older", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].put(t, at(11), "two")
			nodes["b"].receive(t, at(12), "one")
			nodes["b"].put(t, at(13), "three")
			nodes["d"].receive(t, at(14), "one", "three")
		}, ""},
		{"the writer had resolved a conflict with the loser", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].put(t, at(11), "two")
			nodes["c"].receive(t, at(12), "one", "two")
			nodes["c"].put(t, at(13), "three")
			nodes["d"].receive(t, at(14), "one", "three")
		}, ""},
		{"the writer had discarded a write that replaced the loser", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].receive(t, at(11), "one")
			nodes["b"].put(t, at(12), "two")
			nodes["c"].put(t, at(13), "three")
			nodes["c"].receive(t, at(14), "two")
			nodes["c"].put(t, at(15), "four")
			nodes["d"].receive(t, at(16), "one", "four")
		}, ""},
		{"the loser's large value never arrived", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			for i, id := range []store.NodeID{"a", "b"} {
				value := string(id)
				nodes[id].put(t, at(10+int64(i)), value)
				large := *nodes[id].sent[value].Entries[0]
				large.Value = nil
				large.Manifest = manifest(1)
				large.Manifest.Upload.Number = uint64(i)
				rows := nodes[id].sent[value].Rows
				nodes[id].sent[value] = &gossip.LogBatch{Origin: large.Version.Origin, Rows: rows, Entries: []*store.Entry{&large}}
			}
			nodes["c"].receive(t, at(12), "a", "b")
			nodes["c"].put(t, at(13), "three")
			nodes["d"].receive(t, at(14), "a", "three")
			nodes["d"].listed = step(t, nodes["d"].Node, at(15)).ReadView.Conflicts
		}, ""},
		{"the writer had seen only an earlier write of the loser's origin", func(t *testing.T, nodes map[store.NodeID]*testNode) {
			nodes["a"].put(t, at(10), "one")
			nodes["b"].receive(t, at(11), "one")
			nodes["a"].put(t, at(12), "two")
			nodes["b"].put(t, at(13), "three")
			nodes["d"].receive(t, at(14), "one", "three", "two")
		}, "two<three"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			nodes := newTestNodes(t, "a", "b", "c", "d")
			tt.steps(t, nodes)
			nodes["d"].wantConflicts(t, tt.want)
		})
	}
}

// A restart forgets the conflicts, so those with the node's next writes are reported as uncertain.
func TestRestartMakesConflictsUncertain(t *testing.T) {
	nodes := newTestNodes(t, "a", "c", "d")
	st := bootstrapped(t, "b")
	b := &testNode{sent: nodes["a"].sent, names: nodes["a"].names}
	b.start(t, "b", st)
	nodes["a"].put(t, at(10), "one")
	nodes["c"].put(t, at(12), "unseen")
	b.put(t, at(11), "two")
	b.receive(t, at(12), "one")
	b.start(t, "b", st)
	b.put(t, at(13), "three")
	nodes["d"].receive(t, at(14), "one", "three")
	nodes["d"].wantConflicts(t, "one<three?")
	nodes["c"].receive(t, at(14), "three")
	nodes["c"].wantConflicts(t, "unseen<three")
}

func TestConflictsAreBounded(t *testing.T) {
	nodes := newTestNodes(t, "a", "b", "d")
	nodes["b"].put(t, at(10), "newer")
	nodes["a"].put(t, at(9), "first")
	nodes["b"].receive(t, at(11), "first")

	// Conflicts between x and y on other keys push the conflict on k out of the list.
	for i := range node.MaxConflicts {
		o := nodes["a"].sent["first"].Origin
		name := key(fmt.Sprint(i))
		for _, writer := range []store.NodeID{"x", "y"} {
			v := store.Version{Timestamp: clock.Timestamp{Wall: clock.TimeOf(12*nanosPerSecond + int64(i))}, Origin: o}
			v.Origin.Node = writer
			nodes["b"].Apply(at(12), node.Received{From: relay, Message: &gossip.LogBatch{
				Origin: v.Origin, From: uint64(i), Rows: []gossip.BatchRow{{Timestamp: v.Timestamp}},
				Entries: []*store.Entry{{Key: name, Version: v, Seq: uint64(i) + 1}},
			}})
		}
	}
	nodes["b"].put(t, at(13), "last")
	if n := len(nodes["b"].reported); n != node.MaxConflicts+1 {
		t.Fatalf("%d conflicts were reported, want %d", n, node.MaxConflicts+1)
	}
	listed := nodes["b"].listed
	if n := len(listed); n != node.MaxConflicts || listed[0].Key != key("0") {
		t.Errorf("%d conflicts are listed from %v on, want the last %d from %v on", n, listed[0].Key, node.MaxConflicts, key("0"))
	}

	// b had forgotten that it saw "first" when it wrote "last".
	nodes["d"].receive(t, at(14), "first", "last")
	nodes["d"].wantConflicts(t, "first<last?")
}

func TestCausalContextCoversResolved(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Prepare(at(10), nil)
	write(t, n, at(10), put("k", "one"))
	resolved := step(t, n, at(20)).ReadView.Resolved
	out := write(t, n, at(21), put("k", "two"))
	e, err := out.ReadView.Entries.Get(key("k"))
	if err != nil {
		t.Fatal(err)
	}
	if resolved.IsZero() || e.Context.Through != resolved {
		t.Errorf("Context.Through = %v, want the resolved timestamp %v", e.Context.Through, resolved)
	}
	out = write(t, n, at(21), put("fresh", "one"))
	if e, err = out.ReadView.Entries.Get(key("fresh")); err != nil || !e.Context.IsZero() {
		t.Errorf("the entry of a new key has the context %+v (%v), want an empty one", e.Context, err)
	}
}
