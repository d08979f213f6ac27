package transport_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"hearsay/gossip/clonecheck"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// The identities of two clusters. A node with the identity 0 has no cluster, and is called empty.
const production, staging = 0xa1, 0xb2

// member opens a node of the given cluster.
func member(t *testing.T, id store.NodeID, cluster uint64, seeds ...string) *node {
	t.Helper()
	cfg := config(id, seeds...)
	cfg.BootHistory.Cluster = cluster
	cfg.RivalTimeout = 100 * time.Millisecond
	return open(t, cfg)
}

// remembering returns the config of a node that dials the address of to without having it as a
// seed, as it would for a dead member that had that address.
func remembering(to *node, id store.NodeID, cluster uint64, seeds ...string) transport.Config {
	cfg := config(id, seeds...)
	cfg.BootHistory.Cluster = cluster
	cfg.KnownPeers = []transport.Member{{ID: "dead", Addr: to.Addr()}}
	return cfg
}

// deadSeed returns an address that accepts connections and never responds.
func deadSeed(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

// wantApart waits until each node has dialed the other, and checks that both dials have failed.
func wantApart(t *testing.T, a, b *node) {
	t.Helper()
	awaitFailedDial(t, a, b)
	awaitFailedDial(t, b, a)
}

func awaitFailedDial(t *testing.T, from, to *node) {
	t.Helper()
	failed := eventually(func() bool {
		for _, m := range from.Members() {
			if m.ID == to.id {
				if m.Connected {
					t.Fatalf("%s has a stream to %s", from.id, to.id)
				}
				return m.DialError != ""
			}
		}
		return false
	})
	if !failed {
		t.Fatalf("%s has not dialed %s", from.id, to.id)
	}
}

func TestEmptyNodeRefusesForeignNodes(t *testing.T) {
	for name, tt := range map[string]struct{ atSeed, foreign uint64 }{
		"a member of another cluster":              {atSeed: staging, foreign: production},
		"a member, while the seed has no cluster":  {foreign: production},
		"an empty node, which may join one later":  {atSeed: staging},
		"an empty node, which may create one here": {},
	} {
		t.Run(name, func(t *testing.T) {
			seed := member(t, "seed", tt.atSeed)
			empty := member(t, "empty", 0, seed.Addr())
			foreign := open(t, remembering(empty, "foreign", tt.foreign))
			wantApart(t, empty, foreign)
			empty.awaitUp(t, "seed")
			seed.awaitUp(t, "empty")

			got, refused := empty.LastRefused()
			if hasCluster := tt.foreign != 0; refused != hasCluster {
				t.Errorf("LastRefused() reports a refused cluster: %v, want %v", refused, hasCluster)
			}
			if refused && (got.Cluster != tt.foreign || got.Name != "name-foreign") {
				t.Errorf("LastRefused() = %+v, want the node of cluster %x", got, tt.foreign)
			}
			foreign.mu.Lock()
			defer foreign.mu.Unlock()
			if foreign.refusals > 0 {
				t.Error("the foreign node was rejected, which suspends its lease grants")
			}
		})
	}
}

func TestSeedOfItselfAloneLeadsNowhere(t *testing.T) {
	empty := member(t, "empty", 0)
	if err := empty.Join(empty.Addr()); err != nil {
		t.Fatal(err)
	}
	wantApart(t, empty, open(t, remembering(empty, "foreign", production, empty.Addr(), deadSeed(t))))
}

func TestEmptyNodeAcceptsWhereItsSeedsLead(t *testing.T) {
	for name, start := range map[string]func(t *testing.T) (empty, peer *node){
		"a member of the seed's cluster, although another seed hangs": func(t *testing.T) (empty, peer *node) {
			empty = member(t, "empty", 0, deadSeed(t), member(t, "seed", staging).Addr())
			return empty, open(t, remembering(empty, "peer", staging))
		},
		"a foreign node, once a seed has joined its cluster": func(t *testing.T) (empty, peer *node) {
			seed := member(t, "seed", 0)
			empty = member(t, "empty", 0, seed.Addr())
			peer = open(t, remembering(empty, "peer", staging))
			wantApart(t, empty, peer)
			seed.SetBootHistory(clonecheck.History{Cluster: staging})
			return empty, peer
		},
		"a node with the same seeds in another order": func(t *testing.T) (empty, peer *node) {
			empty = member(t, "empty", 0, "127.0.0.1:1", "127.0.0.1:2")
			return empty, open(t, remembering(empty, "peer", staging, "127.0.0.1:2", "127.0.0.1:1"))
		},
		"one of two clusters, once the other is switched off": func(t *testing.T) (empty, peer *node) {
			other := member(t, "other", production)
			peer = member(t, "peer", staging)
			empty = member(t, "empty", 0, other.Addr(), peer.Addr())
			wantApart(t, empty, other)
			wantApart(t, empty, peer)
			other.Close()
			return empty, peer
		},
		"its previous cluster": func(t *testing.T) (empty, peer *node) {
			cfg := config("empty", "127.0.0.1:1")
			cfg.BootHistory.Cluster = 0
			cfg.PreviousCluster = staging
			empty = open(t, cfg)
			wantApart(t, empty, open(t, remembering(empty, "foreign", production)))
			return empty, open(t, remembering(empty, "peer", staging))
		},
		"any cluster, without seeds": func(t *testing.T) (empty, peer *node) {
			empty = member(t, "empty", 0)
			return empty, open(t, remembering(empty, "peer", production))
		},
	} {
		t.Run(name, func(t *testing.T) {
			empty, peer := start(t)
			empty.awaitUp(t, "peer")
			peer.awaitUp(t, "empty")
		})
	}
}

// While DNS does not respond, a node reaches its saved peers and the seeds that are IP addresses.
func TestLookupsDelayNoOtherAddress(t *testing.T) {
	system := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = system })
	released := make(chan struct{})
	defer close(released)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		<-released
		return nil, errors.New("DNS is down")
	}}
	saved, seed := member(t, "saved", staging), member(t, "seed", staging)
	open(t, remembering(saved, "a", staging, "a.kv.example:8702", seed.Addr())).awaitUp(t, "saved", "seed")
}
