package gossip

import (
	"time"

	"hearsay/store"
)

// A Spreader decides, in place of relays, to which peers one node pushes new writes. Only the
// simulator has one, which runs the strategies of package sim/strategy. All times are values of
// Reading.Mono.
//
// A Spreader sees neither keys nor the replica, and is told only about the messages of other
// Spreaders. Underneath it, a writer still pushes to its own region, and a node still pulls the
// writes that it lacks. A Spreader can therefore make writes slow, but cannot lose or change them.
type Spreader interface {
	Heard(now time.Duration, push Push)
	Signaled(now time.Duration, from store.NodeID, signal Signal)
	PeerChanged(now time.Duration, peer Peer, up bool)
	Tick(now time.Duration)
	NextTick() time.Duration
	// TakeSends returns the messages that the Spreader has asked for since the last call.
	TakeSends() []Send
}

// A Host is what a Spreader may use of its node.
type Host struct {
	Self Peer
	Rand Rand
	// Knows reports whether a rumor is among the newest MaxRumors that the Spreader has heard.
	Knows func(Rumor) bool
}

// A Rumor identifies the writes that one node made in one step. Except under load, that is one
// write.
type Rumor uint64

// MaxRumors is the number of rumors that a node remembers, and the most that a Signal may list.
const MaxRumors = 1 << 14

// A Push is the arrival of a rumor at a node.
type Push struct {
	Rumor Rumor
	From  store.NodeID // the node itself if it has made the writes
	Again bool         // the node has heard the rumor before
	Tag   uint32       // a number that the sender has attached, such as a hop count; 0 by default
}

// A Signal is a control message between Spreaders, which define its meaning and must cope with its
// loss. Real nodes ignore it.
type Signal struct {
	Kind   uint8
	Tag    uint32
	Rumors []Rumor
}

// size returns the approximate size of the signal in bytes, for flow control.
func (s *Signal) size() int {
	const headerBytes, rumorBytes = 16, 9
	return headerBytes + rumorBytes*len(s.Rumors)
}

// A Send asks for a message to a peer: Signal if that is not nil, and otherwise the writes of Rumor
// with Tag.
type Send struct {
	To     store.NodeID
	Rumor  Rumor
	Tag    uint32
	Signal *Signal
}
