package strategy

import (
	"fmt"
	"slices"
	"time"

	"hearsay/gossip"
)

// A Cluster runs one strategy on all nodes of one simulation. It is not safe for concurrent use.
type Cluster struct {
	spec         Spec
	seed         uint64
	create       Constructor // nil for Relay
	watchdog     watchdog
	longestTimer time.Duration
}

// NewCluster returns a Cluster for a valid spec. The seed of the run only appears in errors.
func NewCluster(spec Spec, seed uint64) *Cluster {
	c := &Cluster{spec: spec, seed: seed, create: constructors[spec.Name()]}
	c.watchdog.expired = func() { c.abort(mistake(fmt.Sprintf("loops: a call has not returned for %d s", maxCallSeconds))) }
	return c
}

// Abort ends the program when a call of a strategy will never return, so that its run cannot fail
// in the usual way. seed is that of the run, or 0 during Spec.Validate. A program may replace Abort
// before its first run.
var Abort = func(seed uint64, err error) {
	go panic(fmt.Sprintf("%v, in seed %d", err, seed)) // in a new goroutine, where nothing can recover it
	select {}
}

func (c *Cluster) abort(m mistake) { Abort(c.seed, fmt.Errorf("strategy %q %w", c.spec, m)) }

// Configure makes a node run the strategy. If the strategy panics, loops, floods or is not
// deterministic, that node panics with an error that names the strategy.
func (c *Cluster) Configure(cfg *gossip.Config) {
	if c.create != nil {
		cfg.NewSpreader = func(host gossip.Host) gossip.Spreader { return c.newRunner(host) }
	}
}

// LongestTimer returns the longest time for which the strategy has set a timer on any node.
func (c *Cluster) LongestTimer() time.Duration { return c.longestTimer }

// A runner implements gossip.Spreader for one start of one node.
//
// It runs two copies of the strategy on the same inputs and compares what they do. That finds
// nondeterminism in the call where it first matters, in every run, and costs far less than
// simulating the run twice.
type runner struct {
	cluster    *Cluster
	view       view
	node, twin *Node
	budget     budget
	sends      []gossip.Send
}

// A mistake is the value of a panic that this package raises about a strategy. It begins with a
// verb.
type mistake string

func (m mistake) Error() string { return string(m) }

// ErrNondeterministic is wrapped by the panic about a strategy whose two copies have acted
// differently.
var ErrNondeterministic error = mistake("is not deterministic: two copies acted differently on the same inputs; " +
	"sort the keys of a map before ranging over it, use Node.Rand and Node.Now, and avoid global variables")

func (c *Cluster) newRunner(host gossip.Host) *runner {
	r := &runner{cluster: c, view: view{Host: host, regions: map[NodeID]string{host.Self.ID: host.Self.Region}}}
	r.node = &Node{Params: c.spec.params(), view: &r.view}
	r.twin = &Node{Params: c.spec.params(), view: &r.view}
	return r
}

func (r *runner) Heard(now time.Duration, push Push) {
	if !push.Again {
		r.budget.addRumor(len(r.view.peers))
	}
	r.call(now, func(n *Node) {
		if !push.Again {
			n.reseed(push.Rumor)
		}
		n.strategy.Heard(push)
	})
}

func (r *runner) Signaled(now time.Duration, from NodeID, signal Signal) {
	r.call(now, func(n *Node) {
		own := signal
		own.Rumors = slices.Clone(signal.Rumors)
		n.strategy.Signaled(from, own)
	})
}

func (r *runner) PeerChanged(now time.Duration, peer gossip.Peer, up bool) {
	r.Tick(now) // a new strategy starts without peers
	switch i, connected := slices.BinarySearch(r.view.peers, peer.ID); {
	case up && !connected:
		r.view.peers = slices.Insert(r.view.peers, i, peer.ID)
		r.view.regions[peer.ID] = peer.Region
	case !up && connected:
		r.view.peers = slices.Delete(r.view.peers, i, i+1)
	}
	r.call(now, func(n *Node) { n.strategy.PeerChanged(peer.ID, up) })
}

func (r *runner) Tick(now time.Duration) {
	if r.node.strategy == nil || r.NextTick() <= now {
		r.call(now, (*Node).fireTimers)
	}
}

func (r *runner) NextTick() time.Duration { return r.node.nextTimer() }

func (r *runner) TakeSends() []gossip.Send {
	sends := r.sends
	r.sends = nil
	return sends
}

// call gives an input to both copies of the strategy, and checks what they do.
func (r *runner) call(now time.Duration, input func(*Node)) {
	returned := false
	defer func() {
		if !returned {
			r.fail(recover())
		}
	}()
	r.cluster.watchdog.start()
	defer r.cluster.watchdog.stop()

	r.view.now = now
	for _, n := range []*Node{r.node, r.twin} {
		n.start(r.cluster.create)
		input(n)
	}
	sends, waits := r.node.takeActions()
	twinSends, twinWaits := r.twin.takeActions()
	if !slices.EqualFunc(sends, twinSends, sameSend) || !slices.Equal(waits, twinWaits) {
		panic(ErrNondeterministic)
	}
	if !r.budget.spend(now, len(sends)+len(waits)) {
		panic(mistake("floods: it makes far more messages and timers than its new rumors explain; " +
			"check that it stops at Push.Again, and that it does not answer every answer"))
	}
	r.sends = append(r.sends, sends...)
	for _, wait := range waits {
		r.cluster.longestTimer = max(r.cluster.longestTimer, wait)
	}
	returned = true
}

// fail reports a call that has ended with the panic p, or with runtime.Goexit if p is nil. The
// stack still shows where that happened.
func (r *runner) fail(p any) {
	switch p := p.(type) {
	case nil:
		r.cluster.abort("exits: it has called runtime.Goexit instead of returning")
	case mistake:
		panic(fmt.Errorf("strategy %q at %s %w", r.cluster.spec, r.view.Self.ID, p))
	default:
		panic(fmt.Errorf("strategy %q at %s panics: %v", r.cluster.spec, r.view.Self.ID, p))
	}
}

func sameSend(a, b gossip.Send) bool {
	if a.Signal == nil || b.Signal == nil {
		return a == b
	}
	return a.To == b.To && a.Signal.Kind == b.Signal.Kind && a.Signal.Tag == b.Signal.Tag && slices.Equal(a.Signal.Rumors, b.Signal.Rumors)
}
