package server

import (
	"slices"
	"testing"

	"go.uber.org/zap"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/server/internal/transport"
	"hearsay/store/memstore"
)

// A member dials only the other members, whereas a node without a cluster dials all saved peers.
func TestSavedAddresses(t *testing.T) {
	start := func(bootstrap bool) *node.Node {
		cfg := node.DefaultConfig()
		cfg.ID = "own"
		cfg.Region = "here"
		cfg.Bootstrap = bootstrap
		cfg.InitialMembers = node.NewInitialMembers([]gossip.Peer{{ID: "own"}, {ID: "b"}}, clock.Timestamp{Wall: 1})
		cfg.Rand = newRand()
		n, err := node.New(cfg, memstore.New())
		if err != nil {
			t.Fatal(err)
		}
		n.Prepare(clock.Reading{Wall: 2}, nil)
		return n
	}
	s := &Server{dir: &directory{path: t.TempDir(), id: "own"}, log: zap.NewNop()}
	if got := s.knownMembers(start(false)); len(got) > 0 {
		t.Errorf("a new node dials %v, want no node", got)
	}
	a := transport.Member{ID: "a", Addr: "10.0.0.1:8702"}
	b := transport.Member{ID: "b", Addr: "[::1]:8702"}
	s.writeAddresses([]transport.Member{a, {ID: "own", Addr: "10.0.0.3:8702"}, b, {ID: "broken", Addr: "8702"}, {}})
	if got := s.knownMembers(start(true)); !slices.Equal(got, []transport.Member{b}) {
		t.Errorf("a member dials %v, want %v", got, b)
	}
	if got := s.knownMembers(start(false)); !slices.Equal(got, []transport.Member{a, b}) {
		t.Errorf("a node without a cluster dials %v, want %v and %v", got, a, b)
	}
}
