package gossip

import (
	"fmt"
	"slices"
	"strings"

	"hearsay/store"
)

// A Strategy says how new writes are pushed from one region to the others. It must be the same on all
// nodes.
//
// Real nodes always use Relay. The other strategies exist so that the simulator can compare them with
// it. Under every strategy, a writer pushes to the nodes of its own region and to the region's
// tiebreaker, and a node pulls the writes that no push has brought it.
type Strategy uint8

const (
	// Relay pushes a write to one node in each other region, which forwards it within that region.
	Relay Strategy = iota
	// Broadcast pushes a write to every node directly.
	Broadcast
	// Epidemic makes every node that a push reaches pass the write on, once, to Config.Fanout random
	// peers.
	Epidemic
	// PullOnly pushes nothing to other regions, which learn of a write from statuses and then pull it.
	// This is also known as anti-entropy.
	PullOnly
)

// StrategyNames returns the names of all strategies, indexed by Strategy.
func StrategyNames() []string { return []string{"relay", "broadcast", "epidemic", "pull"} }

// ParseStrategy returns the strategy with the given name.
func ParseStrategy(name string) (Strategy, error) {
	i := slices.Index(StrategyNames(), name)
	if i < 0 {
		return Relay, fmt.Errorf("strategy is %q, want one of %s", name, strings.Join(StrategyNames(), ", "))
	}
	return Strategy(i), nil
}

func (s Strategy) String() string {
	if s > PullOnly {
		return fmt.Sprintf("Strategy(%d)", uint8(s))
	}
	return StrategyNames()[s]
}

// A router implements a Strategy. It answers two questions, namely who receives a batch and which peer
// owes this node the rows of a writer. The other parts do not know which strategy is in use.
type router interface {
	// UsesRelays reports whether a writer's batches go to one relay in each other region. Such a push is
	// confirmed and hedged (see relays), and the relay forwards it (see forwarder).
	UsesRelays() bool
	// Receivers returns the peers that get batch directly, and the kind as which it is sent to them. The
	// batch is either new and from this node, or the node from has pushed it here. These pushes are not
	// repeated, and are skipped if the receiver's window is full.
	Receivers(from store.NodeID, batch *LogBatch) ([]*peer, BatchKind)
	// Upstream returns the node that sends this node the new rows of writer, which is in another region.
	// It returns the empty ID if no particular node does.
	Upstream(writer store.NodeID) store.NodeID
}

func newRouter(cfg *Config, rand Rand, peers *peerSet, routes *routes) router {
	switch cfg.Strategy {
	case Broadcast:
		return &broadcastRouter{self: routes.self.ID, peers: peers}
	case Epidemic:
		return &epidemicRouter{cfg: cfg, rand: rand, peers: peers}
	}
	return &relayRouter{routes: routes, push: cfg.Strategy == Relay}
}

// relayRouter implements Relay and PullOnly. In both, a writer's rows enter a region through its relay.
// The only difference is whether the writer pushes them or the relay has to pull them.
type relayRouter struct {
	routes *routes
	push   bool
}

func (r *relayRouter) UsesRelays() bool { return r.push }

func (*relayRouter) Receivers(store.NodeID, *LogBatch) ([]*peer, BatchKind) { return nil, FreshBatch }

func (r *relayRouter) Upstream(writer store.NodeID) store.NodeID {
	if relay := r.routes.RelayOf(writer); relay != r.routes.self.ID {
		return relay
	}
	return writer
}

// broadcastRouter implements Broadcast.
type broadcastRouter struct {
	self  store.NodeID
	peers *peerSet
}

func (*broadcastRouter) UsesRelays() bool { return false }

func (b *broadcastRouter) Receivers(from store.NodeID, _ *LogBatch) ([]*peer, BatchKind) {
	if from != b.self {
		return nil, FreshBatch
	}
	return slices.DeleteFunc(slices.Clone(b.peers.All()), func(p *peer) bool { return !p.far }), FreshBatch
}

func (*broadcastRouter) Upstream(writer store.NodeID) store.NodeID { return writer }
