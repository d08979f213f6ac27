package transport

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/sync/singleflight"

	"hearsay/gossip/wire"
)

// A node without a cluster adopts the first epoch that it receives, and grants
// the first claim of an init. Being dialed says nothing about where it belongs,
// because it may have got the address of another installation's dead member.
// Such a node therefore opens and accepts streams only with the nodes that its
// seeds lead to:
//
//   - a node that responds at a seed
//   - a node whose cluster is that of a node at a seed
//   - a node with the same seeds, which is how a lone seed returns after losing
//     its disk
//   - a node of Config.PreviousCluster
//   - any node, if this node has no seeds
//
// Every other node is a stranger. That includes other nodes without a cluster,
// because they could join one after the handshake, and then send its epoch.

var errStranger = errors.New("this node has no cluster yet, and its --join does not lead to that peer")

// A Stranger is a node of a cluster that this node has refused to join.
type Stranger struct {
	Cluster uint64 // identity of its cluster
	Name    string
	Addr    string // address of its peer port; empty if it is not known
}

// Stranger returns the last node of a cluster that this node has refused because
// its seeds do not lead there. It reports false if there was none, or if this
// node has since joined that node's cluster.
func (t *Transport) Stranger() (Stranger, bool) {
	s := t.stranger.Load()
	if s == nil || s.Cluster == t.bootHistory.Load().Cluster {
		return Stranger{}, false
	}
	return *s, true
}

// seedAnswers remembers which nodes have responded at each seed.
type seedAnswers struct {
	asking singleflight.Group // allows one request to each seed at a time

	mu     sync.Mutex
	hellos map[string][]wire.Hello // the last response of each seed
}

func (a *seedAnswers) record(seed string, hellos []wire.Hello) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(hellos) > 0 {
		a.hellos[seed] = hellos
	}
}

// leadTo reports whether peer, or a node of its cluster, has responded at a seed.
func (a *seedAnswers) leadTo(peer wire.Hello) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	cluster := peer.BootHistory.Cluster
	for _, hellos := range a.hellos {
		for _, h := range hellos {
			if h.Node == peer.Node || cluster != 0 && h.BootHistory.Cluster == cluster {
				return true
			}
		}
	}
	return false
}

// checkStranger returns errStranger if this node must not have a stream with
// peer. It may block for half of DialTimeout.
func (t *Transport) checkStranger(peer wire.Hello) error {
	if t.recognizes(peer) || t.askSeedsFor(peer) {
		return nil
	}
	if cluster := peer.BootHistory.Cluster; cluster != 0 {
		s := &Stranger{Cluster: cluster, Name: peer.Name}
		t.mu.Lock()
		if p := t.peers[peer.Node]; p != nil {
			s.Addr = p.member.Addr
		}
		t.mu.Unlock()
		t.stranger.Store(s)
	}
	return errStranger
}

// recognizes reports whether peer is known not to be a stranger.
func (t *Transport) recognizes(peer wire.Hello) bool {
	cluster := peer.BootHistory.Cluster
	return t.bootHistory.Load().Cluster != 0 ||
		len(t.seedList()) == 0 ||
		cluster != 0 && cluster == t.cfg.PreviousCluster ||
		peer.Seeds != 0 && peer.Seeds == t.seedDigest.Load() ||
		t.seedAnswers.leadTo(peer)
}

// askSeedsFor asks all seeds who they are, and reports whether this node then
// recognizes peer. It returns as soon as it does, so that a dead seed delays
// nobody. A response that comes too late is remembered for the peer's next dial.
func (t *Transport) askSeedsFor(peer wire.Hello) bool {
	seeds := t.seedList()
	answered := make(chan struct{}, len(seeds))
	for _, seed := range seeds {
		t.work.Go(func() {
			t.askSeed(seed)
			answered <- struct{}{}
		})
	}
	ctx, cancel := context.WithTimeout(t.ctx, t.cfg.DialTimeout/2)
	defer cancel()
	for range seeds {
		select {
		case <-answered:
		case <-ctx.Done():
			return false
		}
		if t.recognizes(peer) {
			return true
		}
	}
	return false
}

// askSeed records which nodes respond at seed. Failures are reported by rejoin,
// which dials the same addresses.
func (t *Transport) askSeed(seed string) {
	_, _, _ = t.seedAnswers.asking.Do(seed, func() (any, error) {
		hellos, err := t.identifySeed(t.ctx, seed)
		t.seedAnswers.record(seed, hellos)
		return nil, err
	})
}

// digestSeeds returns the value of wire.Hello.Seeds for the addresses of all
// seeds. It hashes addresses instead of names, because a short name can mean
// different machines in two installations. So can a loopback address, unless
// this node is itself on loopback, and the digest is then 0.
func digestSeeds(seeds []netip.AddrPort, self netip.Addr) uint64 {
	if len(seeds) == 0 {
		return 0
	}
	h := fnv.New64a()
	for _, seed := range slices.Compact(slices.SortedFunc(slices.Values(seeds), netip.AddrPort.Compare)) {
		if seed.Addr().IsLoopback() && !self.IsLoopback() {
			return 0
		}
		fmt.Fprintln(h, seed)
	}
	return max(1, h.Sum64())
}
