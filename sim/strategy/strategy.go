// Package strategy has the gossip strategies that the simulator can run in place of relays, one in
// each file. To add your own, copy epidemic.go; docs/strategies.md is the guide.
//
// A strategy decides only who pushes a new write to whom, and when. It implements [Strategy], acts
// through its [Node], and is selected by a [Spec] such as "epidemic fanout=4". The nodes keep
// repairing underneath it, so it cannot break a safety guarantee; see gossip.Spreader. runner.go
// catches the mistakes that it can make.
package strategy

import (
	"maps"
	"slices"

	"hearsay/gossip"
	"hearsay/store"
)

// These aliases let a strategy do without imports.
type (
	// A NodeID identifies a node. It is a string, so IDs can be sorted.
	NodeID = store.NodeID
	// A Rumor identifies a new write. It is a number, which says nothing about the write's age.
	Rumor = gossip.Rumor
	// A Push is the arrival of a rumor. Its fields are Rumor, From, Again and Tag.
	Push = gossip.Push
	// A Signal is a control message. Its fields are Kind, Tag and Rumors, and mean what the
	// strategy likes.
	Signal = gossip.Signal
)

// A Strategy is the part of a gossip protocol that runs on one node. Each start of the node creates
// a new one, so its state is lost in a crash.
//
// A strategy must be deterministic. It takes time and random numbers from its Node, does not depend
// on the order of a map, and has no global variables or goroutines.
type Strategy interface {
	// Heard is called when this node has made a write, and when the strategy of a peer has pushed
	// one here.
	Heard(push Push)
	// Signaled is called with a signal from the strategy of a peer.
	Signaled(from NodeID, signal Signal)
	// PeerChanged is called when a peer has connected or disconnected. A reconnection causes both
	// calls.
	PeerChanged(peer NodeID, up bool)
}

// Silent ignores every input. Embed it to leave out the methods that a strategy does not need.
type Silent struct{}

// Heard does nothing.
func (Silent) Heard(Push) {}

// Signaled does nothing.
func (Silent) Signaled(NodeID, Signal) {}

// PeerChanged does nothing.
func (Silent) PeerChanged(NodeID, bool) {}

// A Constructor creates the strategy of a node, which has no peers yet. It must read all of its
// parameters.
type Constructor func(*Node) Strategy

// constructors changes only while the program is initialized.
var constructors = map[string]Constructor{string(Relay): nil}

// Register gives a strategy its name. Call it from an init function. It panics if the name is
// taken.
func Register(name string, create Constructor) {
	if _, taken := constructors[name]; taken {
		panic("strategy: " + name + " is registered twice")
	}
	constructors[name] = create
}

// Names returns the sorted names of all strategies, including Relay.
func Names() []string { return slices.Sorted(maps.Keys(constructors)) }
