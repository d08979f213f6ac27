package transport

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"hearsay/gossip/wire"
)

// A node without a cluster adopts the first epoch that it receives, and agrees to the first
// 'hearsay cluster init' that asks it. Being dialed says nothing about where it belongs, because it
// may have inherited the address of a dead member of another installation. Such a node therefore
// opens and accepts streams only with the nodes that its seeds lead to:
//
//   - a node that responds at a seed
//   - a node whose cluster is that of a node at a seed
//   - a node with the same seeds, which is how a lone seed returns after losing its disk
//   - a node of Config.PreviousCluster
//   - any node, if this node has no seeds
//
// Every other node is foreign. That includes other nodes without a cluster, because they could join
// one after the handshake, and then send its epoch.
//
// If the seeds lead to several live clusters, only the operator knows which is the right one, so
// the node refuses all of them except Config.PreviousCluster. That lasts until all but one have
// been silent for Config.RivalTimeout.

var (
	errForeign = errors.New("this node has no cluster yet, and its --join does not lead to that peer")
	errRivals  = errors.New("this node has no cluster yet, and its --join leads to several")
)

// A ForeignNode is a node of a cluster that this node has refused to join.
type ForeignNode struct {
	Cluster uint64 // identity of its cluster
	Name    string
	Addr    string // address of its peer port; empty if it is not known
}

// LastRefused returns the last node of a cluster that this node has refused because its seeds do
// not lead there. It reports false if there was none, or if this node has since joined that node's
// cluster.
func (t *Transport) LastRefused() (ForeignNode, bool) {
	foreign := t.lastRefused.Load()
	if foreign == nil || foreign.Cluster == t.bootHistory.Load().Cluster {
		return ForeignNode{}, false
	}
	return *foreign, true
}

// Rivals returns one node of each live cluster at the seeds, if this node has no cluster and has
// found more than one there.
func (t *Transport) Rivals() []ForeignNode {
	if t.bootHistory.Load().HasCluster() {
		return nil
	}
	return t.seedAnswers.listRivals()
}

// seedAnswers remembers which nodes have responded at each seed.
type seedAnswers struct {
	asking   singleflight.Group // allows one request to each seed at a time
	compared atomic.Bool        // checkRivals has given every seed the time to respond

	mu     sync.Mutex
	bySeed map[string]seedAnswer
	rivals rivalry
}

type seedAnswer struct {
	nodes  []wire.Hello // the last response
	silent bool         // a later request has failed
}

func (a *seedAnswers) record(seed string, nodes []wire.Hello) {
	a.mu.Lock()
	defer a.mu.Unlock()
	silent := len(nodes) == 0
	if silent {
		nodes = a.bySeed[seed].nodes
	}
	a.bySeed[seed] = seedAnswer{nodes: nodes, silent: silent}
	a.rivals.observe(time.Now(), seed, a.liveClusters())
}

func (a *seedAnswers) listRivals() []ForeignNode {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rivals.list()
}

// liveClusters returns one node of each cluster that has responded to the last requests. The caller
// must hold a.mu.
func (a *seedAnswers) liveClusters() []ForeignNode {
	var live []ForeignNode
	for _, seed := range slices.Sorted(maps.Keys(a.bySeed)) {
		answer := a.bySeed[seed]
		if answer.silent {
			continue
		}
		for _, n := range answer.nodes {
			cluster := n.BootHistory.Cluster
			listed := slices.ContainsFunc(live, func(foreign ForeignNode) bool { return foreign.Cluster == cluster })
			if cluster != 0 && !listed {
				live = append(live, ForeignNode{Cluster: cluster, Name: n.Name, Addr: seed})
			}
		}
	}
	return live
}

// leadTo reports whether peer, or a node of its cluster, has responded at a seed.
func (a *seedAnswers) leadTo(peer wire.Hello) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	cluster := peer.BootHistory.Cluster
	for _, answer := range a.bySeed {
		for _, h := range answer.nodes {
			if h.Node == peer.Node || (cluster != 0 && h.BootHistory.Cluster == cluster) {
				return true
			}
		}
	}
	return false
}

// checkForeign returns an error if this node must not have a stream with peer, and records a
// foreign node for Transport.LastRefused. It may block for half of DialTimeout.
func (t *Transport) checkForeign(peer wire.Hello) error {
	ctx, cancel := context.WithTimeout(t.ctx, t.cfg.DialTimeout/2)
	defer cancel()
	t.askSeeds(ctx, func() bool { return t.recognizes(peer) })
	if t.recognizes(peer) {
		return t.checkRivals(ctx, peer.BootHistory.Cluster)
	}
	if cluster := peer.BootHistory.Cluster; cluster != 0 {
		foreign := &ForeignNode{Cluster: cluster, Name: peer.Name}
		t.mu.Lock()
		if p := t.peers[peer.Node]; p != nil {
			foreign.Addr = p.member.Addr
		}
		t.mu.Unlock()
		t.lastRefused.Store(foreign)
	}
	return errForeign
}

// checkRivals returns errRivals if this node must not join cluster, because its seeds lead to
// several. Unless it finds rivals, it waits for the seeds only once, so that a dead seed cannot
// make every handshake on a slow link time out.
func (t *Transport) checkRivals(ctx context.Context, cluster uint64) error {
	if t.bootHistory.Load().HasCluster() || cluster == 0 || cluster == t.cfg.PreviousCluster {
		return nil
	}
	t.askSeeds(ctx, func() bool { return t.seedAnswers.compared.Load() && t.Rivals() == nil })
	t.seedAnswers.compared.Store(true)
	if t.Rivals() != nil {
		return errRivals
	}
	return nil
}

// recognizes reports whether peer is known not to be foreign.
func (t *Transport) recognizes(peer wire.Hello) bool {
	cluster := peer.BootHistory.Cluster
	return t.bootHistory.Load().HasCluster() ||
		len(t.seedList()) == 0 ||
		(cluster != 0 && cluster == t.cfg.PreviousCluster) ||
		(peer.Seeds != 0 && peer.Seeds == t.seedDigest.Load()) ||
		t.seedAnswers.leadTo(peer)
}

// askSeeds asks all seeds who they are, unless enough reports true. It returns as soon as enough
// does, all requests have ended, or ctx is done. A response that comes too late is remembered for
// the next handshake.
func (t *Transport) askSeeds(ctx context.Context, enough func() bool) {
	if enough() {
		return
	}
	seeds := t.seedList()
	answered := make(chan struct{}, len(seeds))
	for _, seed := range seeds {
		t.work.Go(func() {
			t.askSeed(seed)
			answered <- struct{}{}
		})
	}
	for range seeds {
		select {
		case <-answered:
		case <-ctx.Done():
			return
		}
		if enough() {
			return
		}
	}
}

// askSeed records which nodes respond at seed. Failures are reported by rejoin, which dials the
// same addresses.
func (t *Transport) askSeed(seed string) {
	_, _, _ = t.seedAnswers.asking.Do(seed, func() (any, error) {
		hellos, err := t.identifySeed(t.ctx, seed)
		t.seedAnswers.record(seed, hellos)
		return nil, err
	})
}

// digestSeeds returns the value of wire.Hello.Seeds for the addresses of all seeds. It hashes
// addresses instead of names, because a short name can mean different machines in two
// installations. So can a loopback address, unless this node is itself on loopback, and the digest
// is then 0.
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
	return max(1, h.Sum64()) // 0 means no digest
}
