package engine

import (
	"maps"
	"slices"

	"hearsay/node"
)

// tickets tracks the requests to which the node of one machine has not replied yet. A ticket is the
// number that matches a reply to its request. Tickets keep increasing across restarts.
type tickets struct {
	last     node.Ticket
	writes   map[node.Ticket]*pendingWrite // the writes of clients
	requests map[node.Ticket]*input        // all other requests, such as those of an operator; nil if there are none
}

func newTickets() tickets {
	return tickets{writes: map[node.Ticket]*pendingWrite{}}
}

// openWrite assigns a ticket to p and stores it in p.Ticket.
func (t *tickets) openWrite(p *pendingWrite) {
	t.last++
	p.Ticket = t.last
	t.writes[t.last] = p
}

// write returns the pending write with that ticket, or nil.
func (t *tickets) write(ticket node.Ticket) *pendingWrite { return t.writes[ticket] }

// closeWrite removes and returns the pending write with that ticket, or returns nil.
func (t *tickets) closeWrite(ticket node.Ticket) *pendingWrite {
	p := t.writes[ticket]
	delete(t.writes, ticket)
	return p
}

func (t *tickets) pendingWrites() int { return len(t.writes) }

// writesInOrder returns the pending writes, oldest first.
func (t *tickets) writesInOrder() []*pendingWrite {
	var all []*pendingWrite
	for _, ticket := range slices.Sorted(maps.Keys(t.writes)) {
		all = append(all, t.writes[ticket])
	}
	return all
}

// openRequest stores a copy of in and returns its ticket.
func (t *tickets) openRequest(in *input) node.Ticket {
	if t.requests == nil {
		t.requests = map[node.Ticket]*input{}
	}
	t.last++
	t.requests[t.last] = new(*in)
	return t.last
}

// closeRequest removes and returns the request with that ticket, or returns nil.
func (t *tickets) closeRequest(ticket node.Ticket) *input {
	in := t.requests[ticket]
	delete(t.requests, ticket)
	if len(t.requests) == 0 {
		t.requests = nil // a map never shrinks, and a starting node has a request for each peer
	}
	return in
}

// abandon forgets all open tickets, because the node has stopped.
func (t *tickets) abandon() {
	clear(t.writes)
	t.requests = nil
}
