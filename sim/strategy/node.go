package strategy

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/gossip"
)

// A Node is a simulated node as its Strategy sees it.
//
// Pushes and signals may be lost, repeated or reordered. The node itself drops them if the peer is
// not connected, or if the congestion window to the peer is full.
type Node struct {
	Params
	view     *view
	strategy Strategy
	source   rand.PCG
	timers   []timer         // sorted by due
	sends    []gossip.Send   // those of the current call
	waits    []time.Duration // the lengths of the timers that the current call has set
}

// A view is what a strategy may read about its node. It belongs to the runner.
type view struct {
	gossip.Host
	now     time.Duration
	peers   []NodeID // sorted
	regions map[NodeID]string
}

type timer struct {
	due  time.Duration
	fire func()
}

// Self returns the ID of this node.
func (n *Node) Self() NodeID { return n.view.Self.ID }

// Peers returns the connected peers, sorted. Without faults, those are all other nodes.
func (n *Node) Peers() []NodeID { return slices.Clone(n.view.peers) }

// RandomPeers returns count distinct peers in random order, or all of them if there are fewer.
func (n *Node) RandomPeers(count int) []NodeID {
	var chosen []NodeID
	for peers := n.view.peers; len(chosen) < min(count, len(peers)); {
		if peer := peers[n.Rand().IntN(len(peers))]; !slices.Contains(chosen, peer) {
			chosen = append(chosen, peer)
		}
	}
	return chosen
}

// Region returns the region of this node or of a peer.
func (n *Node) Region(id NodeID) string { return n.view.regions[id] }

// Knows reports whether the strategy has heard a rumor. A node remembers the newest
// gossip.MaxRumors.
func (n *Node) Knows(rumor Rumor) bool { return n.view.Knows(rumor) }

// Push sends the write of a rumor to a peer. It does nothing unless this node knows the rumor.
func (n *Node) Push(to NodeID, rumor Rumor) { n.PushTagged(to, rumor, 0) }

// PushTagged is like Push, and attaches a number that the peer finds in Push.Tag.
func (n *Node) PushTagged(to NodeID, rumor Rumor, tag uint32) {
	if n.Knows(rumor) {
		n.send(gossip.Send{To: to, Rumor: rumor, Tag: tag})
	}
}

// Signal sends a copy of a control message to a peer.
func (n *Node) Signal(to NodeID, signal Signal) {
	if len(signal.Rumors) > gossip.MaxRumors {
		panic(mistake(fmt.Sprintf("floods: a signal lists more than %d rumors", gossip.MaxRumors)))
	}
	signal.Rumors = slices.Clone(signal.Rumors)
	n.send(gossip.Send{To: to, Signal: &signal})
}

// Rand returns the node's random numbers, which depend only on the seed of the run.
func (n *Node) Rand() *rand.Rand { return rand.New(&n.source) }

// Now reads the node's monotonic clock.
func (n *Node) Now() time.Duration { return n.view.now }

// After calls f once, when d has passed.
func (n *Node) After(d time.Duration, f func()) {
	const longest = 365 * 24 * time.Hour // outlasts any run, and cannot overflow
	d = min(d, longest)
	due := n.Now() + d
	i := len(n.timers)
	for i > 0 && n.timers[i-1].due > due {
		i--
	}
	n.timers = slices.Insert(n.timers, i, timer{due: due, fire: f})
	n.waits = append(n.waits, d)
	n.checkActions()
}

// Every calls f once in each interval, forever. Each node begins at a random moment of the first
// interval.
func (n *Node) Every(interval time.Duration, f func()) {
	var round func()
	round = func() {
		f()
		n.After(interval, round)
	}
	n.After(time.Duration(n.Rand().Int64N(int64(interval))), round)
}

func (n *Node) send(s gossip.Send) {
	n.sends = append(n.sends, s)
	n.checkActions()
}

// maxActions limits the messages and timers of one call, so that a loop ends before the memory
// does.
const maxActions = 1 << 18

func (n *Node) checkActions() {
	if len(n.sends)+len(n.waits) > maxActions {
		panic(mistake(fmt.Sprintf("loops: it has made %d messages and timers while no time passed", maxActions)))
	}
}

// takeActions returns the messages and the timers that the strategy has asked for since the last
// call.
func (n *Node) takeActions() (sends []gossip.Send, waits []time.Duration) {
	sends = n.sends
	waits = n.waits
	n.sends = nil
	n.waits = nil
	return sends, waits
}

// start creates the strategy, unless it exists.
func (n *Node) start(create Constructor) {
	if n.strategy == nil {
		n.reseed(0)
		n.strategy = create(n)
	}
}

// reseed makes the next random numbers depend on a rumor and not on earlier draws. Removing one
// write from a failing run then leaves the paths of most others as they were.
func (n *Node) reseed(rumor Rumor) {
	n.source.Seed(n.view.Rand("strategy", uint64(rumor), 0), uint64(rumor))
}

func (n *Node) nextTimer() time.Duration {
	if len(n.timers) == 0 {
		return math.MaxInt64
	}
	return n.timers[0].due
}

func (n *Node) fireTimers() {
	for n.nextTimer() <= n.Now() {
		fire := n.timers[0].fire
		n.timers = n.timers[1:]
		fire()
	}
}
