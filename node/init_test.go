package node_test

import (
	"testing"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

func TestInitCreatesOneCluster(t *testing.T) {
	n, err := node.New(config("a"), memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	repliesAt := func(s int64, inputs ...node.Input) []node.Reply {
		t.Helper()
		out, err := n.Step(at(s), inputs)
		if err != nil {
			t.Fatal(err)
		}
		return out.Replies
	}

	// The first request waits for a node that never responds, and the second is refused meanwhile.
	got := repliesAt(1, node.InitRequest{Ticket: 1, Nodes: []store.NodeID{"silent"}}, node.InitRequest{Ticket: 2})
	wantReply(t, got, 2, membership.ErrInit)

	// The first request times out.
	wantReply(t, repliesAt(7), 1, membership.ErrInit)
	if got := n.Epoch().Number; got != 0 {
		t.Errorf("after a failed request the epoch is %d, want no cluster", got)
	}

	// A request without other nodes creates a cluster, but only once.
	wantReply(t, repliesAt(8, node.InitRequest{Ticket: 3}), 3, nil)
	if got := n.Epoch().Number; got != 1 {
		t.Fatalf("after a successful request the epoch is %d, want 1", got)
	}
	wantReply(t, repliesAt(9, node.InitRequest{Ticket: 4}), 4, membership.ErrClusterExists)
}

// The first member timestamps its writes with the current time rather than 1970, although it has no
// peer to compare its clock with.
func TestInitRightAfterTheStart(t *testing.T) {
	n, err := node.New(config("a"), memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Step(at(1), []node.Input{node.InitRequest{Ticket: 1}}); err != nil {
		t.Fatal(err)
	}
	if m, _ := n.Epoch().Member("a"); m.Since.Wall != timestamp(1).Wall {
		t.Errorf("the first member begins at %v, want the present time", m.Since)
	}
}
