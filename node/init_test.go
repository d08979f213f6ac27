package node_test

import (
	"errors"
	"testing"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

func TestInit(t *testing.T) {
	n, err := node.New(config("a"), memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	// step returns the errors of the replies, by ticket.
	step := func(second int64, inputs ...node.Input) map[node.Ticket]error {
		t.Helper()
		out, err := n.Step(at(second), inputs)
		if err != nil {
			t.Fatal(err)
		}
		replies := map[node.Ticket]error{}
		for _, r := range out.Replies {
			replies[r.Ticket] = r.Err
		}
		return replies
	}

	withSilentNode := node.InitRequest{Ticket: 1, Nodes: []store.NodeID{"silent"}}
	if got := step(1, withSilentNode, node.InitRequest{Ticket: 2}); len(got) != 1 || !errors.Is(got[2], membership.ErrInit) {
		t.Errorf("two requests at once get %v, want the second refused and the first pending", got)
	}
	if got := step(7); !errors.Is(got[1], membership.ErrInit) || n.Epoch().Number != 0 {
		t.Errorf("a request for a silent node gets %v in epoch %d, want a failure and no cluster", got, n.Epoch().Number)
	}
	if got := step(8, node.InitRequest{Ticket: 3}); len(got) != 1 || got[3] != nil || n.Epoch().Number != 1 {
		t.Fatalf("a request without other nodes gets %v in epoch %d, want a cluster", got, n.Epoch().Number)
	}
	if got := step(9, node.InitRequest{Ticket: 4}); !errors.Is(got[4], membership.ErrClusterExists) {
		t.Errorf("a further request gets %v, want ErrClusterExists", got)
	}
}

// The first member timestamps its writes with the current time rather than
// 1970, although it has no peer to compare its clock with.
func TestInitRightAfterTheStart(t *testing.T) {
	n, err := node.New(config("a"), memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Step(at(1), []node.Input{node.InitRequest{Ticket: 1}}); err != nil {
		t.Fatal(err)
	}
	if m, _ := n.Epoch().Member("a"); m.Since.Wall != at(1).Wall {
		t.Errorf("the first member begins at %v, want the present time", m.Since)
	}
}
