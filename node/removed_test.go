package node_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

// A removed node fails, and fails again whenever it is restarted.
func TestRemovedNodeFails(t *testing.T) {
	disk := bootstrapped(t, "b")
	n := open(t, "b", disk)
	installEpoch(n, at(1), nil, "a", "b")
	step(t, n, at(1))
	installEpoch(n, at(2), []membership.Removed{{Node: "b", Epoch: 3}}, "a")
	n.Prepare(at(2), nil)
	for range 2 {
		if out, err := n.Commit(); !errors.Is(err, node.ErrRemoved) || len(out.Messages) > 0 {
			t.Errorf("Commit of a removed node = %d messages, %v, want %v alone", len(out.Messages), err, node.ErrRemoved)
		}
	}
	disk.Crash()
	if _, err := node.New(config("b"), disk); !errors.Is(err, node.ErrRemoved) {
		t.Errorf("New on the disk of a removed node = %v, want %v", err, node.ErrRemoved)
	}
}

// A drained node is removed at its own request, and keeps responding until its process exits.
func TestDrainedNodeKeepsRunning(t *testing.T) {
	p := formedPair(t)
	b := p.nodes["b"]
	if err := b.Drain(p.now); err != nil {
		t.Fatal(err)
	}
	for range 30 {
		p.run(time.Second)
		if b.Drained() {
			break
		}
	}
	if !b.Drained() {
		t.Fatal("b is not drained 30 s after Drain")
	}
	if _, removed := b.Epoch().WasRemoved("b"); !removed {
		t.Fatal("b is drained, but its epoch does not list it as removed")
	}
	p.run(time.Second)
	if err := b.Ready(p.now); !errors.Is(err, node.ErrLeft) {
		t.Errorf("Ready of a drained node = %v, want %v", err, node.ErrLeft)
	}
}

// A node with the name of a live member would wait forever to be admitted, so it has to report why.
func TestNodeSaysThatItsNameIsTaken(t *testing.T) {
	cfg := config("c")
	cfg.Name = "one"
	n, err := node.New(cfg, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	e := membership.Epoch{Number: 1, Cluster: 1, Members: []membership.Member{{Node: "b", Region: "r", Name: "one"}}}
	n.Apply(at(100), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	decided := membership.Message{Step: membership.Decided, Value: e}
	n.Apply(at(100), node.Received{From: "b", Message: &gossip.MembershipMessage{Message: decided}})
	if err := n.Ready(at(100)); !errors.Is(err, node.ErrNotReady) || !strings.Contains(err.Error(), "another --name") {
		t.Errorf("Ready = %v, want that its name is taken, and what to do", err)
	}
}

// The backup of a removed node's disk has only the entries that the removal discarded.
func TestUnreplicated(t *testing.T) {
	late := store.Origin{Node: "d", Incarnation: store.Incarnation{Start: timestamp(6)}}
	collected := store.Origin{Node: "d", Incarnation: store.Incarnation{Start: timestamp(5)}}
	tests := []struct {
		name         string
		origin       store.Origin
		seq          uint64
		unreplicated bool
	}{
		{"a surviving write", origin("e"), 2, false},
		{"a discarded write", origin("e"), 3, true},
		{"a surviving write after a discarded one", origin("e"), 5, false},
		{"a write beyond the cutoff", origin("e"), 7, true},
		{"a write of an origin that no member has", late, 1, true},
		{"a write of a garbage collected origin", collected, 1, false},
		{"a write of a member", origin("a"), 9, false},
	}

	hardState, err := json.Marshal(membership.HardState{Epoch: epochWithRemovals()})
	if err != nil {
		t.Fatal(err)
	}
	disk := memstore.New()
	b := disk.NewBatch()
	if err := errors.Join(b.SetMeta("membership", hardState), b.Commit(true), b.Close()); err != nil {
		t.Fatal(err)
	}
	discards, err := node.ReadDiscards(disk)
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range tests {
		e := &store.Entry{Key: key("k"), Version: store.Version{Timestamp: timestamp(7), Origin: tt.origin}, Seq: tt.seq}
		replaced := store.Version{Timestamp: timestamp(5), Origin: origin("other")}
		e.Context.Versions = []store.Version{replaced}
		switch saved, got := discards.Save(e); {
		case got != tt.unreplicated:
			t.Errorf("%s: unreplicated = %v, want %v", tt.name, got, tt.unreplicated)
		case got && !saved.Past.Seen.Includes(replaced):
			t.Errorf("%s: the past %+v lacks the version that the write replaced", tt.name, saved.Past)
		}
	}
}

// prepareRemovalOfX returns the message with which b starts a ballot to remove x. The node responds
// with a promise, which lists the writes of x that it holds.
func prepareRemovalOfX(n *node.Node) node.Received {
	return node.Received{From: "b", Message: &gossip.MembershipMessage{Message: membership.Message{
		Step:     membership.Prepare,
		Number:   n.Epoch().Number + 1,
		Ballot:   membership.Ballot{Round: 99, Node: "b"},
		Removals: []store.NodeID{"x"},
	}}}
}

// reportedWritesOfX ends the open step with a ballot to remove x, and returns the writes that the
// node lists in its promise.
func reportedWritesOfX(t *testing.T, n *node.Node, now clock.Reading) []membership.SeqRange {
	t.Helper()
	n.Apply(now, prepareRemovalOfX(n))
	var held []membership.SeqRange
	for _, env := range commit(t, n).Messages {
		if m, ok := env.Message.(*gossip.MembershipMessage); ok && m.Step == membership.Promise {
			held = m.Held
		}
	}
	return held
}

// A node reports the writes of a member that it has above a gap, including those from the current
// step. It omits a write whose large value is incomplete, because possibly no node can ever
// complete it.
func TestPromiseReportsRowsAboveGaps(t *testing.T) {
	from := origin("x")
	row := func(seq uint64, name string) *gossip.LogBatch { return singleWrite(from, seq, timestamp(2), name) }
	incomplete := row(5, "large")
	incomplete.Entries[0].Value = nil
	incomplete.Entries[0].Manifest = manifest(1)

	n := open(t, "a", memstore.New())
	n.Prepare(at(2), nil)
	installEpoch(n, at(3), nil, "a", "b", "x")
	n.Apply(at(3), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	n.Apply(at(3), node.Received{From: "b", Message: row(1, "first")})
	n.Apply(at(3), node.Received{From: "b", Message: row(3, "earlier step")})
	step(t, n, at(3))
	n.Apply(at(4), node.Received{From: "b", Message: row(7, "same step")})
	n.Apply(at(4), node.Received{From: "b", Message: incomplete})
	held := reportedWritesOfX(t, n, at(4))
	want := []membership.SeqRange{{Origin: from, Through: 1}, {Origin: from, From: 2, Through: 3}, {Origin: from, From: 6, Through: 7}}
	if !slices.Equal(held, want) {
		t.Errorf("the node reports %v, want %v", held, want)
	}
}

// A node that cannot read its log of a member's writes fails. Otherwise it would silently block
// that member's removal.
func TestFailedReadForAPromiseIsFatal(t *testing.T) {
	st := &faulty{Store: memstore.New()}
	n := open(t, "a", st)
	n.Prepare(at(2), nil)
	installEpoch(n, at(3), nil, "a", "b", "x")
	n.Apply(at(3), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	n.Apply(at(3), node.Received{From: "b", Message: singleWrite(origin("x"), 2, timestamp(2), "k")}) // above a gap
	step(t, n, at(3))

	st.method = "Get"
	out, err := n.Step(at(4), []node.Input{prepareRemovalOfX(n)})
	if !errors.Is(err, errDisk) || len(out.Messages) > 0 {
		t.Errorf("Step = %+v, %v, want %v alone", out, err, errDisk)
	}
}

// drainUntilRequested drains b until it has asked for its removal, and partitions it before a has
// decided.
func drainUntilRequested(t *testing.T) *pair {
	t.Helper()
	p := formedPair(t)
	if err := p.nodes["b"].Drain(p.now); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		p.run(10 * time.Millisecond)
		saved, err := node.ReadSavedState(p.disks["b"])
		if err != nil {
			t.Fatal(err)
		}
		if saved.Membership.LeaveRequested {
			p.partitioned = true
			return p
		}
	}
	t.Fatal("b has not asked for its removal")
	return nil
}

// The other member may act on the request at any time, and would discard a write that b accepts
// meanwhile.
func TestInterruptedDrainAcceptsNoWritesUntilDecided(t *testing.T) {
	for name, interrupt := range map[string]func(*pair){
		"cancel":  func(p *pair) { p.nodes["b"].Apply(p.now, node.CancelDrainRequest{}) },
		"restart": func(p *pair) { p.start("b") },
	} {
		t.Run(name, func(t *testing.T) {
			p := drainUntilRequested(t)
			interrupt(p)
			p.run(20 * time.Second)
			if state, err := p.nodes["b"].State(p.now); state != node.Draining {
				t.Fatalf("while its request is pending b is %v (%v), want draining", state, err)
			}
			p.start("a") // it forgets the request
			p.partitioned = false
			p.connect()
			p.run(20 * time.Second)
			if state, err := p.nodes["b"].State(p.now); state != node.Active {
				t.Errorf("after the next epoch b is %v (%v), want active", state, err)
			}
		})
	}
}

// Both members are drained at once, so one of them has nobody to hand its writes to.
func TestDrainOfLastMemberCanBeCancelled(t *testing.T) {
	p := formedPair(t)
	if err := errors.Join(p.nodes["a"].Drain(p.now), p.nodes["b"].Drain(p.now)); err != nil {
		t.Fatal(err)
	}
	p.run(time.Minute)
	last, left := store.NodeID("a"), store.NodeID("b")
	if p.nodes[last].Drained() {
		last, left = left, last
	}
	if done, err := node.DrainResult(p.views[left]); !done || err != nil {
		t.Fatalf("DrainResult of %s = %t, %v, want that it has left", left, done, err)
	}
	if done, err := node.DrainResult(p.views[last]); done {
		t.Fatalf("DrainResult of the last member = %t, %v, want it not done", done, err)
	}

	cancelDrain := func(id store.NodeID) error {
		out, err := p.nodes[id].Step(p.now, []node.Input{node.CancelDrainRequest{}})
		if err != nil {
			t.Fatal(err)
		}
		return out.Replies[0].Err
	}
	if err := cancelDrain(left); err == nil {
		t.Error("cancelling the drain of the node that has left succeeds, want an error")
	}
	if err := cancelDrain(last); err != nil {
		t.Errorf("cancelling the drain of the last member = %v", err)
	}
	if err := cancelDrain(last); err == nil {
		t.Error("cancelling that drain again succeeds, want an error")
	}

	p.run(time.Second)
	if done, err := node.DrainResult(p.views[last]); !done || err == nil {
		t.Errorf("DrainResult = %t, %v, want a cancelled drain", done, err)
	}
	if err := p.nodes[last].Ready(p.now); err != nil {
		t.Errorf("Ready after the cancellation = %v", err)
	}
}
