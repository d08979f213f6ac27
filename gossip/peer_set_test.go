package gossip

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// WithHoldings and HeldByAll avoid looking at every peer. Their results must be those of a loop
// that does, while peers connect, reconnect, disconnect and confirm writes.
func TestShortcutsAgreeWithAllPeers(t *testing.T) {
	const last = 4 // this node's last write
	members := []membership.Member{{Node: "a"}, {Node: "b"}, {Node: "c"}, {Node: "d"}}
	cfg := DefaultConfig()
	self := Peer{ID: "b"}
	origin := store.Origin{Node: "b"}
	peers := newPeerSet(self, &cfg, nil)
	own := &ownWrites{}
	own.Record(origin, last)
	c := &confirmations{self: self, peers: peers, own: own}

	random := rand.New(rand.NewPCG(1, 0))
	confirmed := 0
	for step := range 2000 {
		id := []store.NodeID{"a", "c", "d", "not a member"}[random.IntN(4)]
		switch p, action := peers.Get(id), random.IntN(12); {
		case p == nil:
			peers.Add(Peer{ID: id}, -1)
		case action == 0:
			peers.Remove(p)
		case action == 1:
			peers.Retire(p)
			peers.Add(p.Peer, -1)
		default:
			peers.NoteHeld(p, store.Dot{Origin: origin, Seq: random.Uint64N(last + 1)})
		}

		if want := peersWhere(peers.All(), func(p *peer) bool { return p.holdings != nil }); !slices.Equal(peers.WithHoldings(), want) {
			t.Fatalf("step %d: WithHoldings = %v, want %v", step, peers.WithHoldings(), want)
		}

		oldest := 1 + random.Uint64N(last)
		want := uint64(last)
		for _, id := range []store.NodeID{"a", "c", "d"} {
			if p := peers.Get(id); p == nil || p.Vector().At(origin) < oldest {
				want = 0
			} else {
				want = min(want, p.Vector().At(origin))
			}
		}
		if got := c.HeldByAll(&membership.Epoch{Members: members}, oldest); got != want {
			t.Fatalf("step %d: HeldByAll(%d) = %d, want %d", step, oldest, got, want)
		}
		if want > 0 {
			confirmed++
		}
	}
	if confirmed == 0 {
		t.Error("no write was ever held by all members")
	}
}
