package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

// A pair is the nodes a and b, which share a clock unless offsets says otherwise. They are in one
// region unless batched is set. withThird adds the node c.
type pair struct {
	t            *testing.T
	now          clock.Reading
	offsets      map[store.NodeID]time.Duration // how far each wall clock is ahead of now
	ids          []store.NodeID
	cutOff       store.NodeID // its messages are dropped
	nodes        map[store.NodeID]*node.Node
	disks        map[store.NodeID]*memstore.Store
	batched      bool
	onlyABatches bool                            // with batched, b still pushes its writes at once
	partitioned  bool                            // drops all messages
	lose         func() bool                     // drops the messages of a step after which it returns true
	views        map[store.NodeID]*node.ReadView // each node's latest read view
	replies      map[node.Ticket]node.Reply
	events       map[node.Ticket]string // events about writes that did not reach their level
	lastTicket   node.Ticket
}

// newPair starts and connects the nodes. In its first steps, a creates a cluster, and b asks to
// join.
func newPair(t *testing.T, changes ...func(*pair)) *pair {
	p := &pair{
		t:       t,
		now:     at(100),
		offsets: map[store.NodeID]time.Duration{},
		ids:     []store.NodeID{"a", "b"},
		nodes:   map[store.NodeID]*node.Node{},
		disks:   map[store.NodeID]*memstore.Store{},
		views:   map[store.NodeID]*node.ReadView{},
		replies: map[node.Ticket]node.Reply{},
		events:  map[node.Ticket]string{},
	}
	for _, change := range changes {
		change(p)
	}
	for _, id := range p.ids {
		p.disks[id] = memstore.New()
		p.start(id)
	}
	p.connect()
	return p
}

func withThird(p *pair) { p.ids = append(p.ids, "c") }

// clock returns what the clocks of a node show.
func (p *pair) clock(id store.NodeID) clock.Reading {
	now := p.now
	now.Wall += int64(p.offsets[id])
	return now
}

func (p *pair) connect() {
	p.cutOff = ""
	for _, id := range p.ids {
		for _, other := range p.ids {
			if other != id {
				p.nodes[id].Apply(p.clock(id), node.PeerUp{Peer: gossip.Peer{ID: other, Region: p.region(other)}})
			}
		}
	}
}

// isolate closes the connections of a node until the next connect.
func (p *pair) isolate(id store.NodeID) {
	p.cutOff = id
	for _, other := range p.ids {
		if other != id {
			p.nodes[id].Apply(p.clock(id), node.PeerDown{ID: other})
			p.nodes[other].Apply(p.clock(other), node.PeerDown{ID: id})
		}
	}
}

func (p *pair) region(id store.NodeID) string {
	if p.batched {
		return "region-" + string(id)
	}
	return "r"
}

// start starts or restarts a node on its disk.
func (p *pair) start(id store.NodeID) {
	p.t.Helper()
	cfg := config(id)
	cfg.Region = p.region(id)
	cfg.Bootstrap = id == "a"
	cfg.PropagationBound = 5 * time.Second
	if p.batched {
		cfg.PropagationBound = time.Minute
	}
	if p.batched && (id == "a" || !p.onlyABatches) {
		cfg.Propagation = node.Batched
	}
	cfg.Observe = func(e node.Event) {
		switch e := e.(type) {
		case node.WriteDowngraded:
			p.events[e.Ticket] += ", " + e.EventName()
		case node.WriteUnconfirmed:
			p.events[e.Ticket] += ", " + e.EventName()
		}
	}
	n, err := node.New(cfg, p.disks[id])
	if err != nil {
		p.t.Fatal(err)
	}
	p.nodes[id] = n
}

// run advances the clock by d in steps of 10ms, delivering messages.
func (p *pair) run(d time.Duration) {
	p.t.Helper()
	for end := p.now.Mono + d; p.now.Mono < end; {
		p.now.Mono += 10 * time.Millisecond
		p.now.Wall += int64(10 * time.Millisecond)
		for _, id := range p.ids {
			n := p.nodes[id]
			out := step(p.t, n, p.clock(id))
			lost := p.partitioned || p.lose != nil && p.lose()
			for _, env := range out.Messages {
				if other := p.nodes[env.To]; other != nil && !lost && id != p.cutOff && env.To != p.cutOff {
					other.Apply(p.clock(env.To), node.Received{From: id, Message: env.Message})
				}
			}
			if out.ReadView != nil {
				p.views[id] = out.ReadView
			}
			for _, r := range out.Replies {
				p.replies[r.Ticket] = r
			}
		}
	}
}

// write sends w to a node, which must accept it.
func (p *pair) write(id store.NodeID, w node.Write) node.Ticket {
	p.t.Helper()
	p.lastTicket++
	if err := p.nodes[id].Write(p.clock(id), p.lastTicket, w); err != nil {
		p.t.Fatal(err)
	}
	return p.lastTicket
}

// release tells a node that it is about to stop, and returns the ticket of that request.
func (p *pair) release(id store.NodeID) node.Ticket {
	p.lastTicket++
	p.nodes[id].Apply(p.now, node.ReleaseRequest{Ticket: p.lastTicket})
	return p.lastTicket
}

// wantOutcome checks the outcome of a request, which what describes.
func (p *pair) wantOutcome(what string, ticket node.Ticket, want string) {
	p.t.Helper()
	if got := p.outcome(ticket); got != want {
		p.t.Errorf("%s is %q, want %q", what, got, want)
	}
}

// outcome describes the state of a request: "waiting", the level that a write has reached,
// "unconfirmed" or another error. The events about the level follow, as in "local,
// write_downgraded".
func (p *pair) outcome(t node.Ticket) string {
	r, replied := p.replies[t]
	_, unconfirmed := errors.AsType[*node.UnconfirmedError](r.Err)
	switch {
	case !replied:
		return "waiting"
	case unconfirmed:
		return "unconfirmed" + p.events[t]
	case r.Err != nil:
		return r.Err.Error()
	}
	return r.Ack.String() + p.events[t]
}

// formedPair returns a pair in which all nodes are members and have a lease.
func formedPair(t *testing.T, changes ...func(*pair)) *pair {
	t.Helper()
	p := newPair(t, changes...)
	p.run(8 * time.Second) // b is admitted, and becomes a grantor
	for _, id := range p.ids {
		if view := p.views[id]; view == nil || !view.LeaseValid(p.now) {
			t.Fatalf("%s has no lease after 8 s", id)
		}
	}
	return p
}
