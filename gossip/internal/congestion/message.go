package congestion

import "time"

// MaxPatience limits Mark.Patience.
const MaxPatience = 20 * time.Second

// A Mark asks its receiver for an Echo. It travels on the same connection as the data that it
// follows.
type Mark struct {
	// Serial numbers the marks of a window.
	Serial uint64
	// Bulk is set if the mark belongs on the connection for chunks.
	Bulk bool
	// Patience is how long the next data may take to arrive on a working link. The receiver should
	// not turn to another source before then. It is 0 in a mark that accompanies no data.
	Patience time.Duration
}

// An Echo confirms a Mark. Whatever was sent before that mark on its connection is no longer in
// flight.
type Echo struct {
	Serial uint64
	// At is the receiver's monotonic clock when the mark arrived. Only differences between echoes
	// are used, so the two clocks need not agree.
	At time.Duration
}

// GossipMessage implements gossip.Message.
func (*Mark) GossipMessage() {}

// GossipMessage implements gossip.Message.
func (*Echo) GossipMessage() {}
