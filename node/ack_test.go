package node_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
	"hearsay/store/memstore"
)

// A pair is two nodes that share a clock. They are in one region unless batched is set.
type pair struct {
	t           *testing.T
	now         clock.Reading
	nodes       map[store.NodeID]*node.Node
	disks       map[store.NodeID]*memstore.Store
	batched     bool
	mixed       bool                         // b does not batch
	partitioned bool                         // drops all messages
	last        map[store.NodeID]node.Output // each node's latest output with a read view
	replies     map[node.Ticket]node.Reply
	events      map[node.Ticket]string // events about writes that did not reach their level
	lastTicket  node.Ticket
}

func newPair(t *testing.T, changes ...func(*pair)) *pair {
	p := &pair{
		t:       t,
		now:     at(100),
		nodes:   map[store.NodeID]*node.Node{},
		disks:   map[store.NodeID]*memstore.Store{},
		last:    map[store.NodeID]node.Output{},
		replies: map[node.Ticket]node.Reply{},
		events:  map[node.Ticket]string{},
	}
	for _, change := range changes {
		change(p)
	}
	for _, id := range []store.NodeID{"a", "b"} {
		p.disks[id] = memstore.New()
		p.start(id)
	}
	p.connect()
	return p
}

func (p *pair) connect() {
	p.nodes["a"].Apply(p.now, node.PeerUp{Peer: gossip.Peer{ID: "b", Region: p.region("b")}})
	p.nodes["b"].Apply(p.now, node.PeerUp{Peer: gossip.Peer{ID: "a", Region: p.region("a")}})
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
	if p.batched && (id == "a" || !p.mixed) {
		cfg.Propagation = node.Batched
		cfg.PropagationBound = time.Minute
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
		for _, id := range []store.NodeID{"a", "b"} {
			n := p.nodes[id]
			n.Prepare(p.now, nil)
			out := flush(p.t, n)
			for _, env := range out.Messages {
				if other := p.nodes[env.To]; other != nil && !p.partitioned {
					other.Apply(p.now, node.Received{From: id, Message: env.Message})
				}
			}
			if out.ReadView != nil {
				p.last[id] = out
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
	if err := p.nodes[id].Write(p.now, p.lastTicket, w); err != nil {
		p.t.Fatal(err)
	}
	return p.lastTicket
}

// outcome describes the reply to a write, and the events about its level.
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

// formedPair returns a pair in which both nodes have a lease.
func formedPair(t *testing.T) *pair {
	t.Helper()
	p := newPair(t)
	p.run(8 * time.Second) // b is admitted, and becomes a grantor
	for _, id := range []store.NodeID{"a", "b"} {
		if view := p.last[id].ReadView; view == nil || !view.LeaseValid(p.now) {
			t.Fatalf("%s has no lease after 8 s", id)
		}
	}
	return p
}

func TestWriteLevels(t *testing.T) {
	const ms = time.Millisecond
	const healthy, partitioned, withoutLease = "healthy", "partitioned", "without a lease"
	for _, tt := range []struct {
		state          string
		level          node.Ack
		timeout        time.Duration
		waits, replied time.Duration // no reply after waits, and a reply after replied
		want           string
	}{
		{healthy, node.AckPreferRegion, 0, 0, 50 * ms, "region"},
		{healthy, node.AckLocal, 0, 0, 10 * ms, "local"},
		{healthy, node.AckRegion, 0, 0, 50 * ms, "region"},
		{healthy, node.AckAll, 0, 0, 500 * ms, "all"},
		{partitioned, node.AckPreferRegion, 0, 1900 * ms, 2100 * ms, "local, write_downgraded"},
		{partitioned, node.AckLocal, 0, 0, 10 * ms, "local"},
		{partitioned, node.AckRegion, 0, 1900 * ms, 2100 * ms, "unconfirmed, write_unconfirmed"},
		{partitioned, node.AckRegion, 3 * time.Second, 2900 * ms, 3100 * ms, "unconfirmed, write_unconfirmed"},
		{partitioned, node.AckRegion, time.Hour, 4900 * ms, 5100 * ms, "unconfirmed, write_unconfirmed"},
		{partitioned, node.AckAll, time.Second, 900 * ms, 1100 * ms, "unconfirmed, write_unconfirmed"},
		{partitioned, node.AckAll, 0, 4900 * ms, 5100 * ms, "unconfirmed, write_unconfirmed"},
		{withoutLease, node.AckPreferRegion, 0, 0, 10 * ms, "local, write_downgraded"},
		{withoutLease, node.AckRegion, 0, 1900 * ms, 2100 * ms, "unconfirmed, write_unconfirmed"},
	} {
		t.Run(fmt.Sprintf("%s/%v/%v", tt.state, tt.level, tt.timeout), func(t *testing.T) {
			p := formedPair(t)
			p.partitioned = tt.state != healthy
			if tt.state == withoutLease {
				p.run(2 * time.Second)
			}
			w := put("k", "v")
			w.Ack = tt.level
			w.AckTimeout = tt.timeout
			ticket := p.write("a", w)
			p.run(tt.waits)
			if p.outcome(ticket) != "waiting" {
				t.Fatalf("after %v the write is %s, want it to wait", tt.waits, p.outcome(ticket))
			}
			p.run(tt.replied - tt.waits)
			if p.outcome(ticket) != tt.want {
				t.Errorf("after %v the write is %s, want %s", tt.replied, p.outcome(ticket), tt.want)
			}
		})
	}
}

func TestWritesTimeOutIndependently(t *testing.T) {
	p := formedPair(t)
	p.partitioned = true
	w := put("k", "v")
	w.Ack = node.AckAll
	patient := p.write("a", w)
	w.AckTimeout = time.Second
	hasty := p.write("a", w)
	p.run(1100 * time.Millisecond)
	if p.outcome(patient) != "waiting" || p.outcome(hasty) == "waiting" {
		t.Errorf("the write with a timeout of 1 s is %s and the earlier one is %s, want only the earlier one to wait",
			p.outcome(hasty), p.outcome(patient))
	}
}

func TestRetryOfUnconfirmedWriteSucceedsAtAnyNode(t *testing.T) {
	for _, level := range []node.Ack{node.AckRegion, node.AckAll} {
		for _, where := range []string{"a", "b", "a restarted"} {
			t.Run(level.String()+" at "+where, func(t *testing.T) {
				p := formedPair(t)
				p.partitioned = true
				w := put("k", "v")
				w.Ack = level
				w.AckTimeout = time.Second
				w.Request = "id"
				w.TTL = 100
				w.Expires = 1000
				first := p.write("a", w)
				p.run(1100 * time.Millisecond)
				if !strings.HasPrefix(p.outcome(first), "unconfirmed") {
					t.Fatalf("the first attempt is %s, want unconfirmed", p.outcome(first))
				}
				id, restarted := strings.CutSuffix(where, " restarted")
				p.partitioned = false
				if restarted {
					p.start("a")
					p.connect()
				}
				p.run(10 * time.Second)
				if got := value(t, p.now, p.last["b"].ReadView, "k"); got != "v" {
					t.Fatalf("b has %q, want the first attempt", got)
				}
				w.Expires += 11
				retry := p.write(store.NodeID(id), w)
				p.run(time.Second)
				if p.outcome(retry) != level.String() {
					t.Errorf("the retry is %s, want %v", p.outcome(retry), level)
				}
				if same := p.replies[retry].Version == p.replies[first].Version; same != (where == "a") {
					t.Errorf("the retry has the version of the first attempt: %v, want that only in the same log", same)
				}
				if e, err := node.Read(p.now, p.last["b"].ReadView, w.Key); err != nil || e.Expires != 1000 {
					t.Errorf("after the retry b has %+v, %v, want the expiration of the first attempt", e, err)
				}
			})
		}
	}
}

// A node that is alone in its region confirms writes as soon as it accepts
// them.
func TestLoneNodeNeverDowngrades(t *testing.T) {
	p := newPair(t)
	p.partitioned = true // b is never admitted
	p.nodes["a"].Apply(p.now, node.PeerDown{ID: "b"})
	for _, when := range []string{"after its first start", "after a restart", "after a pause"} {
		switch when {
		case "after a restart":
			p.start("a")
		case "after a pause":
			p.now.Mono += time.Minute
			p.now.Wall += int64(time.Minute)
		}
		for end := p.now.Mono + time.Minute; p.nodes["a"].Ready(p.now) != nil && p.now.Mono < end; {
			p.run(10 * time.Millisecond)
		}
		ticket := p.write("a", put("k", "v"))
		p.run(10 * time.Millisecond)
		if p.outcome(ticket) != "region" {
			t.Errorf("%s the first write is %s, want region", when, p.outcome(ticket))
		}
	}
}

func TestRequestIDIsNotReused(t *testing.T) {
	large := func(hash byte) func(*node.Write) {
		return func(w *node.Write) {
			w.Value = nil
			w.Manifest = manifest(store.MaxInline + 1)
			w.Manifest.Upload = store.Upload{Boot: 1, Number: uint64(hash)}
			w.Manifest.Hashes[0][0] = hash
		}
	}
	same := func(*node.Write) {}
	remove := func(w *node.Write) { w.Delete = true }
	expire := func(ttl, at int64) func(*node.Write) {
		return func(w *node.Write) {
			w.TTL = ttl
			w.Expires = at
		}
	}
	for _, tt := range []struct {
		name          string
		first, second func(*node.Write)
		want          error
	}{
		{"the same put", same, same, nil},
		{"the same delete", remove, remove, nil},
		{"the same TTL later", expire(60, 160), expire(60, 161), nil},
		{"the same large value", large(1), large(1), nil},
		{"a delete after a put", same, remove, node.ErrRequestReused},
		{"a put after a delete", remove, same, node.ErrRequestReused},
		{"another value", same, func(w *node.Write) { w.Value = []byte("w") }, node.ErrRequestReused},
		{"other metadata", same, func(w *node.Write) { w.Metadata = []byte("1") }, node.ErrRequestReused},
		{"a new TTL", same, expire(60, 160), node.ErrRequestReused},
		{"another TTL", expire(60, 160), expire(59, 160), node.ErrRequestReused},
		{"another expiration", expire(0, 160), expire(0, 161), node.ErrRequestReused},
		{"another large value", large(1), large(2), node.ErrRequestReused},
		{"a large value after a small one", same, large(1), node.ErrRequestReused},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := open(t, "a", bootstrapped(t, "a"))
			first, second := put("k", "v"), put("k", "v")
			first.Request, second.Request = "id", "id"
			tt.first(&first)
			tt.second(&second)
			// Both writes are in one step, so a large value conflicts with the other
			// write only after it has been offered.
			out, err := n.Step(at(10), []node.Input{
				node.WriteRequest{Ticket: 1, Writes: []node.Write{first}},
				node.WriteRequest{Ticket: 2, Writes: []node.Write{second}},
			})
			if err != nil || len(out.Replies) != 2 {
				t.Fatalf("Step = %+v, %v, want two replies", out.Replies, err)
			}
			slices.SortFunc(out.Replies, func(a, b node.Reply) int { return cmp.Compare(a.Ticket, b.Ticket) })
			a, b := out.Replies[0], out.Replies[1]
			if a.Err != nil || !errors.Is(b.Err, tt.want) || (b.Err == nil && a.Version != b.Version) {
				t.Errorf("the replies are %+v and %+v, want the second to have the error %v or the first one's version", a, b, tt.want)
			}
		})
	}
}

// A node has given up its lease by the time that it replies, and the other node gets a new lease without
// waiting for the old one to expire.
func TestReleaseHandsBackTheLease(t *testing.T) {
	p := formedPair(t)
	const release = 1000
	p.nodes["a"].Apply(p.now, node.ReleaseRequest{Ticket: release})
	p.run(10 * time.Millisecond)
	if got := p.outcome(release); got == "waiting" {
		t.Fatal("the request has no reply after one step")
	}
	if p.last["a"].ReadView.LeaseValid(p.now) {
		t.Error("a still has its lease when it replies")
	}
	p.run(200 * time.Millisecond)
	if !p.last["b"].ReadView.LeaseValid(p.now) {
		t.Error("b has no lease 200 ms later")
	}
}

func TestAbandonedWritesStopWaiting(t *testing.T) {
	p := formedPair(t)
	p.partitioned = true
	write := func(w node.Write, level node.Ack) node.Ticket {
		w.Ack = level
		return p.write("a", w)
	}
	region := write(put("k", "v"), node.AckPreferRegion)
	all := write(put("k", "v"), node.AckAll)
	kept := write(put("k", "v"), node.AckAll)
	offered := write(large("l"), node.AckAll)
	p.run(10 * time.Millisecond)
	p.nodes["a"].Apply(p.now, node.Abandoned{Tickets: []node.Ticket{region, all, offered}})
	p.run(10 * time.Millisecond)
	for _, ticket := range []node.Ticket{region, all} {
		if !errors.Is(p.replies[ticket].Err, node.ErrAbandoned) {
			t.Errorf("write %d is %s, want it abandoned", ticket, p.outcome(ticket))
		}
	}
	p.run(20 * time.Second)
	if p.outcome(offered) != "local" || p.outcome(kept) != "unconfirmed, write_unconfirmed" || len(p.events) != 1 {
		t.Errorf("the large write is %s and the awaited one %s, with the events %v; want only the latter unconfirmed",
			p.outcome(offered), p.outcome(kept), p.events)
	}
}
