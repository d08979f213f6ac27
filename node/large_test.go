package node_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
)

// large returns a write whose value the region has to fetch first.
func large(name string) node.Write {
	w := node.Write{Key: key(name), Manifest: manifest(1), Ack: node.AckLocal}
	w.Manifest.Upload.Number = 1
	return w
}

// TestOfferedWriteIsRefused outvotes the clock while the region fetches a large value. The node
// refuses the write at once, because a later timestamp would win over newer writes.
func TestOfferedWriteIsRefused(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	installEpoch(n, at(100), nil, "a", "b")
	commit(t, n)
	n.Apply(at(200), node.PeerUp{Peer: gossip.Peer{ID: "b", Region: "r"}})
	w := large("k")
	const ticket = node.Ticket(1)
	if err := n.Write(at(200), ticket, w); err != nil {
		t.Fatal(err)
	}
	if out := step(t, n, at(200)); len(out.Replies) != 0 {
		t.Fatalf("replies %v before the region has the chunks", out.Replies)
	}

	n.Apply(at(200), node.PeerUp{Peer: gossip.Peer{ID: "c", Region: "r"}})
	peersShow := func(now clock.Reading, wall int64) {
		for _, id := range []store.NodeID{"b", "c"} {
			n.Apply(now, node.Received{From: id, Message: &gossip.ClockProbe{Sent: now.Mono, Wall: wall}})
		}
	}
	peersShow(at(200), at(300).Wall)
	out := step(t, n, at(200))
	wantReply(t, out.Replies, ticket, node.ErrNotReady)
	if want := []store.Upload{w.Manifest.Upload}; !slices.Equal(out.Drop, want) {
		t.Errorf("drops %v, want %v", out.Drop, want)
	}

	corrected := later(200, 500*time.Millisecond)
	peersShow(corrected, corrected.Wall)
	out = step(t, n, corrected)
	if len(out.Replies) != 0 {
		t.Errorf("replies %v once the clock is right, want nothing more", out.Replies)
	}
	for _, env := range out.Messages {
		if _, offer := env.Message.(*gossip.Offer); offer {
			t.Errorf("the node still offers the value to %s", env.To)
		}
	}
}

func TestOverwrittenLargeValuesAreBoundedInBytes(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	const size = 16 << 20
	kept := int(node.DefaultConfig().MaxSupersededBytes / size)
	for i := range kept + 3 {
		w := node.Write{Key: key("k"), Ack: node.AckLocal}
		w.Manifest = manifest(size)
		w.Manifest.Upload.Number = uint64(i + 1)
		if err := n.Write(at(100), node.Ticket(i+1), w); err != nil {
			t.Fatal(err)
		}
		n.Prepare(at(100), nil)
		var want []store.Upload
		if i > kept {
			want = []store.Upload{{Number: uint64(i - kept)}}
		}
		if out := commit(t, n); !slices.Equal(out.Drop, want) || !slices.Equal(out.ReadView.Evicted, want) {
			t.Errorf("after %d overwrites the node drops %v and evicts %v, want %v", i, out.Drop, out.ReadView.Evicted, want)
		}
	}
}

func TestLateChunkDoesNotDropAnOverwrittenValue(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	first := large("k")
	for i, w := range []node.Write{first, put("k", "v")} {
		if err := n.Write(at(100), node.Ticket(i+1), w); err != nil {
			t.Fatal(err)
		}
		step(t, n, at(100))
	}
	late := &gossip.Chunk{Piece: gossip.Piece{Upload: first.Manifest.Upload, Size: 1}}
	n.Prepare(at(100), []node.Input{node.PeerUp{Peer: gossip.Peer{ID: "b"}}, node.Received{From: "b", Message: late}})
	if out := commit(t, n); len(out.Drop) > 0 {
		t.Errorf("the node drops %v, which readers may still need", out.Drop)
	}
}

// TestDrainCompletesOfferedWrites drains a node while its region fetches a large value. The node
// completes the write, and remains a member until others have it.
func TestDrainCompletesOfferedWrites(t *testing.T) {
	n := newBoundWatcher(t, true)
	n.wantWithinBound(t, 9)
	epoch := n.admitMember(t, 10)
	w := large("k")
	const ticket = node.Ticket(1)
	if err := n.Write(at(16), ticket, w); err != nil {
		t.Fatal(err)
	}
	if err := n.Drain(at(16)); err != nil {
		t.Fatal(err)
	}
	var replies []node.Reply
	// asksToLeave reports whether n asks to leave once b has the version vector.
	asksToLeave := func(vector store.VersionVector) (leaves bool) {
		status := &gossip.Status{Full: true, Vector: vector, Hash: gossip.HashVector(vector), Facts: gossip.Facts{Epoch: epoch}}
		n.Apply(at(16), node.Received{From: "b", Message: status})
		for range 3 {
			out := step(t, n.Node, at(16))
			replies = append(replies, out.Replies...)
			for _, env := range out.Messages {
				m, ok := env.Message.(*gossip.MembershipMessage)
				leaves = leaves || (ok && m.Step == membership.LeaveRequest)
			}
		}
		return leaves
	}
	if asksToLeave(nil) {
		t.Fatal("the node asks to leave before the region has the chunks")
	}
	if len(replies) != 0 {
		t.Fatalf("replies %v before the region has the chunks", replies)
	}

	n.Apply(at(16), node.Received{From: "b", Message: &gossip.Has{Upload: w.Manifest.Upload}})
	if asksToLeave(nil) {
		t.Error("the node asks to leave although no other member has the write")
	}
	wantReply(t, replies, ticket, nil)

	if !asksToLeave(n.VersionVector()) {
		t.Error("the node does not ask to leave although b has the write")
	}
}
