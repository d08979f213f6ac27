package gossip

import (
	"slices"

	"hearsay/store"
)

// An outbox takes the output of the parts. It queues messages until the end of the step, and passes
// events to the observer immediately.
type outbox struct {
	Observer
	queue  []Envelope
	taken  []Envelope // the last result of Take, whose memory the next Take reuses
	urgent bool
}

// Send queues m for the node to.
func (o *outbox) Send(to store.NodeID, m Message) {
	o.queue = append(o.queue, Envelope{To: to, Message: m})
}

// SendUrgent is like Send, for a message that should not wait for the next regular sync.
func (o *outbox) SendUrgent(to store.NodeID, m Message) {
	o.Send(to, m)
	o.urgent = true
}

// HasUrgent reports whether SendUrgent has queued a message.
func (o *outbox) HasUrgent() bool { return o.urgent }

// SendFirst queues envelopes ahead of all other messages.
func (o *outbox) SendFirst(envelopes []Envelope) { o.queue = slices.Insert(o.queue, 0, envelopes...) }

// Take returns the queued messages and empties the queue. The result is valid until the next Take.
func (o *outbox) Take() []Envelope {
	clear(o.taken)
	o.taken, o.queue = o.queue, o.taken[:0]
	o.urgent = false
	return o.taken
}
