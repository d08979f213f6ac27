package gossip

import (
	"testing"
	"time"

	"hearsay/store"
)

// A region keeps its tiebreaker unless another node is clearly nearer: round trips vary, and each
// change takes two epochs.
func TestTiebreakerIsKept(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name       string
		tiebreaker store.NodeID
		a, b       time.Duration // round trips, 0 for unknown
		want       store.NodeID
	}{
		{"no node known", "", 0, 0, ""},
		{"none yet", "", 30 * ms, 20 * ms, "b"},
		{"a little nearer", "a", 30 * ms, 20 * ms, "a"},
		{"clearly nearer", "a", 30 * ms, 15 * ms, "b"},
		{"not measured again yet", "a", 0, 20 * ms, "a"},
		{"away", "gone", 30 * ms, 20 * ms, "gone"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := &peer{Peer: Peer{ID: "a"}, far: true, rtt: tt.a}
			b := &peer{Peer: Peer{ID: "b"}, far: true, rtt: tt.b}
			leases := &leases{tiebreaker: tt.tiebreaker, peers: &peerSet{all: []*peer{a, b}, byID: map[store.NodeID]*peer{"a": a, "b": b}}}
			if got := leases.PreferredTiebreaker(); got != tt.want {
				t.Errorf("PreferredTiebreaker = %q, want %q", got, tt.want)
			}
		})
	}
}
