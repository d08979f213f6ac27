package node_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

func TestAbsentKeyCountsAsDeletedOnlyIfClusterHadTheWrite(t *testing.T) {
	epoch := membership.Epoch{
		Members: []membership.Member{{Node: "a"}, {Node: "b"}},
		Removed: []membership.Removed{{
			Node:   "e",
			Ranges: []membership.SeqRange{{Origin: origin("e"), Through: 2}, {Origin: origin("e"), From: 4, Through: 5}},
		}},
	}
	entries, err := memstore.New().Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	view := node.ReadView{
		Entries: entries,
		Stable:  timestamp(10),
		Epoch:   epoch,
		Vector:  store.VersionVector{{Origin: origin("a"), Seq: 3}, {Origin: origin("e"), Seq: 5}},
	}
	for _, tt := range []struct {
		name string
		node store.NodeID
		seq  uint64
		at   int64
		want node.Skip
	}{
		{"a member's write", "a", 3, 10, node.SkipSuperseded},
		{"a write of a collected origin", "b", 1, 10, node.SkipSuperseded},
		{"a write that was lost in a crash", "a", 4, 10, node.SkipMaybeDeleted},
		{"a surviving write of a removed node", "e", 5, 10, node.SkipSuperseded},
		{"a discarded write", "e", 3, 10, node.SkipMaybeDeleted},
		{"a discarded write whose deletion would still have a tombstone", "e", 6, 11, node.NotSkipped},
		{"a write of a node that the epoch has forgotten", "x", 1, 10, node.SkipMaybeDeleted},
	} {
		w := put("k", "old")
		version := store.Version{Timestamp: timestamp(tt.at), Origin: origin(tt.node)}
		w.Condition = &node.Condition{Version: version, Seq: tt.seq, Original: version, Began: timestamp(20)}
		if got, _, err := view.Skips(w); got != tt.want || err != nil {
			t.Errorf("%s: Skips = %v, %v, want %v", tt.name, got, err, tt.want)
		}
	}
}

// A member has restored an old write, and the entry has not reached this node. The absence of its
// origin from the version vector does not mean that the origin was garbage collected.
func TestAbsentKeyIsInDoubtIfRestoredEntryHasNotArrived(t *testing.T) {
	entries, err := memstore.New().Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	view := node.ReadView{Entries: entries, Stable: timestamp(10), Epoch: membership.Epoch{Members: []membership.Member{{Node: "a"}}}}
	w := put("k", "old")
	w.Condition = &node.Condition{
		Version: store.Version{Timestamp: timestamp(11), Origin: origin("a")}, Seq: 1,
		Original: store.Version{Timestamp: timestamp(5), Origin: origin("x")}, Began: timestamp(20),
	}
	if got, _, err := view.Skips(w); got != node.SkipMaybeDeleted || err != nil {
		t.Errorf("Skips = %v, %v, want %v", got, err, node.SkipMaybeDeleted)
	}
}

// Peers could not decode an entry with such an original version, so it would block the node's log.
func TestRestoreOfInvalidVersionIsRefused(t *testing.T) {
	p := formedPair(t)
	restore := node.NewRestore(p.now, p.views["a"], p.views["a"].Time(p.now), node.RestorePolicy{Foreign: true}, nil)
	w := restore.Write(node.SavedEntry{Entry: &store.Entry{Key: key("k"), Version: store.Version{Timestamp: timestamp(1)}, Seq: 1}}, 0)
	out, err := p.nodes["a"].Step(p.now, []node.Input{node.WriteRequest{Ticket: 1, Writes: []node.Write{w}}})
	if err != nil {
		t.Fatal(err)
	}
	wantReply(t, out.Replies, 1, node.ErrWrite)
}

func TestDiscardedWriteIsAConflictUnlessTheWinnerSawIt(t *testing.T) {
	for _, tt := range []struct {
		name     string
		winnerBy store.NodeID // the original writer of the key's entry, if that is restored
		want     []bool       // ConflictResolved.Uncertain of each conflict
	}{
		{name: "a write of the cluster", want: []bool{false}},
		{name: "a later write of the same node", winnerBy: "x"},
		{name: "a write of another removed node", winnerBy: "y", want: []bool{true}},
	} {
		p := formedPair(t)
		view := p.views["a"]
		restore := node.NewRestore(p.now, view, view.Time(p.now), node.RestorePolicy{Revive: true}, nil)
		discarded := func(by store.NodeID, at int64, value string) node.Write {
			e := &store.Entry{Key: key("k"), Version: store.Version{Timestamp: timestamp(at), Origin: origin(by)}, Seq: 1}
			past := &node.Past{Seen: store.CausalContext{}.WithEntry(e), After: clock.Timestamp{Wall: view.Time(p.now)}}
			w := restore.Write(node.SavedEntry{Entry: e, Past: past}, 0)
			w.Value = []byte(value)
			return w
		}
		winner := put("k", "winner")
		if tt.winnerBy != "" {
			winner = discarded(tt.winnerBy, 2, "winner")
		}
		loser := discarded("x", 1, "loser")
		p.nodes["a"].Apply(p.now, node.WriteRequest{Ticket: 1, Writes: []node.Write{winner, loser, loser}})
		p.run(time.Second)

		var got []bool
		for _, c := range p.views["a"].Conflicts {
			got = append(got, c.Uncertain)
			if c.LoserExcerpt.Prefix != "loser" || c.WinnerExcerpt.Prefix != "winner" {
				t.Errorf("%s: the conflict is %+v, want both values", tt.name, c)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the conflicts are uncertain: %v, want %v", tt.name, got, tt.want)
		}
	}
}

// Node b writes during a partition, and node a then restores the same key. The restore must report
// that key, but neither a key that it did not write, nor one that b wrote after the restore.
func TestRestoreFindsWriteThatWasInFlight(t *testing.T) {
	p := formedPair(t)
	var lost []store.Key
	noteLost := func(k store.Key) { lost = append(lost, k) }
	restore := node.NewRestore(p.now, p.views["a"], p.views["a"].Time(p.now), node.RestorePolicy{Foreign: true}, noteLost)
	observe := func() bool { return restore.Observe(p.views["a"], p.disks["a"]) }
	if restore.MayBegin(p.views["a"]) {
		t.Error("the restore may begin before a has heard from b")
	}
	p.run(2 * time.Second)
	if !restore.MayBegin(p.views["a"]) {
		t.Error("the restore may not begin, although a has heard from b")
	}
	observe()

	p.partitioned = true
	p.nodes["b"].Apply(p.now, node.WriteRequest{Ticket: 1, Writes: []node.Write{put("raced", "new"), put("unrelated", "new")}})
	p.run(100 * time.Millisecond)
	writes := []node.Write{put("raced", "old"), put("later", "old")}
	for i := range writes {
		writes[i].Ack = node.AckLocal
		saved := &store.Entry{Version: store.Version{Timestamp: timestamp(1), Origin: origin("x")}, Seq: 1}
		writes[i].Condition = restore.Write(node.SavedEntry{Entry: saved}, 0).Condition
	}
	out, err := p.nodes["a"].Step(p.now, []node.Input{node.WriteRequest{Ticket: 3, Writes: writes}})
	if err != nil || len(out.Replies) != 2 {
		t.Fatalf("Step = %+v, %v, want two replies", out.Replies, err)
	}
	for _, reply := range out.Replies {
		restore.Wrote(reply)
	}
	p.run(100 * time.Millisecond)
	p.nodes["b"].Apply(p.now, node.WriteRequest{Ticket: 5, Writes: []node.Write{put("later", "new")}})
	p.run(time.Second)
	if observe() {
		t.Error("the restore is complete while b is unreachable")
	}

	// A second restore has made the same write, but will not find the logs.
	withoutLogs := node.NewRestore(p.now, p.views["a"], p.views["a"].Time(p.now), node.RestorePolicy{}, nil)
	withoutLogs.Wrote(out.Replies[0])

	p.partitioned = false
	p.run(10 * time.Second)
	if !observe() {
		t.Error("the restore is not complete after the partition has healed")
	}
	if err := restore.Err(); err != nil {
		t.Errorf("the restore reports %v", err)
	}
	if want := []store.Key{key("raced")}; !slices.Equal(lost, want) {
		t.Errorf("the restore reports the lost writes %v, want %v", lost, want)
	}
	withoutLogs.Observe(p.views["a"], memstore.New())
	if !errors.Is(withoutLogs.Err(), node.ErrRestoreUnverified) {
		t.Errorf("without the logs the restore reports %v, want %v", withoutLogs.Err(), node.ErrRestoreUnverified)
	}
}
