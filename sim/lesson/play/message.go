package play

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/compare"
	"hearsay/gossip/membership"
	"hearsay/sim"
	"hearsay/sim/engine/trace"
	"hearsay/store"
)

// A Message is a message between nodes.
type Message struct {
	Kind    MessageKind `json:"kind"`
	From    int         `json:"from"`
	To      int         `json:"to"`
	Sent    Millis      `json:"sent"`
	Arrives Millis      `json:"arrives"` // for a lost message, when it would have arrived
	Lost    bool        `json:"lost"`
	// Routine is set for a periodic message that tells its receiver nothing new about writes, such
	// as most statuses and the renewal of a lease.
	Routine bool  `json:"routine"`
	Writes  []int `json:"writes"`  // the operations whose writes it carries
	Content int   `json:"content"` // the index into Recording.Contents
}

// A MessageKind is the purpose of a message.
type MessageKind string

// The kinds of messages. Large values, which a lesson cannot write, have none.
const (
	Push       MessageKind = "push"       // a log batch that the node which accepted the writes sends unasked
	Forward    MessageKind = "forward"    // a log batch that another node passes on
	Resend     MessageKind = "resend"     // a log batch in response to a pull
	Ack        MessageKind = "ack"        // a status that only confirms log batches
	Status     MessageKind = "status"     // any other status
	Pull       MessageKind = "pull"       // a request for missing writes
	Comparison MessageKind = "comparison" // a step in the comparison of two replicas
	Snapshot   MessageKind = "snapshot"   // a step in copying a whole replica
	Lease      MessageKind = "lease"      // a request for a lease, or its reply
	Membership MessageKind = "membership" // a step in agreeing on the members
)

// MaxProtocol limits how many messages without writes are recorded. Three idle nodes send about 30
// messages per second, and 25 send about 2,000.
const MaxProtocol = 3000

// routineWindow is how long before and after an event routine messages are recorded. The space-time
// diagram skips the rest of a longer wait.
const routineWindow = 1500 * time.Millisecond

// A route identifies the delivery of one write to one node.
type route struct {
	version store.Version
	to      int
}

// traffic is the state that the recorder needs for messages.
type traffic struct {
	told      map[[2]int]store.VersionVector // what the statuses on each link have reported so far
	flying    map[landing]report             // the statuses in flight that may have news
	origins   []store.Origin                 // in the order in which they first appeared
	lastEvent time.Duration                  // when a message that is not routine was last sent
	last      gossip.Message                 // the message that was decoded last
}

// A landing identifies a message by its arrival. No two messages arrive on one link at the same time.
type landing struct {
	from, to int
	at       Millis
}

// A report is the version vector in a status, together with the position of that status in the recording.
type report struct {
	index  int
	vector store.VersionVector
}

// arrived marks a status as routine if its receiver has meanwhile got all the writes that it reports.
func (r *recorder) arrived(s sim.Step) {
	at := landing{from: s.Other, to: s.Machine, at: r.since(s.At)}
	if status, ok := r.traffic.flying[at]; ok {
		r.out.Protocol[status.index].Routine = r.inspector.nodes[s.Machine].vector.Covers(status.vector)
		delete(r.traffic.flying, at)
	}
}

// sent records a message that leaves a node.
func (r *recorder) sent(s sim.Step) {
	payload, ok := s.Payload.(gossip.Message)
	if !ok || r.now >= r.cfg.For {
		return
	}
	switch payload.(type) {
	case *gossip.Mark, *gossip.Echo, *gossip.Cancel, *gossip.Importing:
		return // lessons show congestion control no more than they show TCP's acknowledgments
	case *gossip.Signal:
		return // only its strategy knows what it means
	}
	if s.Kind == sim.Lost {
		home := r.cfg.Topology.Home
		s.Delay = r.cfg.Network.Paths[home[s.Machine]][home[s.Other]].Least
	}
	m := Message{
		From:    s.Machine,
		To:      s.Other,
		Sent:    r.since(s.At),
		Arrives: r.since(s.At + s.Delay),
		Lost:    s.Kind == sim.Lost,
		Writes:  []int{},
	}
	m.Kind, m.Routine = r.classify(payload, &m)
	if !m.Routine {
		r.traffic.lastEvent = r.now
	}

	entries := trace.Entries(payload)
	if len(entries) == 0 {
		r.addProtocol(m, payload)
		return
	}
	for _, e := range entries {
		m.Writes = append(m.Writes, r.writers[e.Version])
		way := route{version: e.Version, to: m.To}
		r.routes[way] = append(r.routes[way], len(r.out.Messages))
	}
	m.Content = r.content(payload)
	r.out.Messages = append(r.out.Messages, m)
	for _, e := range entries {
		r.explain(e.Key.Name, m.To)
	}
}

// classify returns the kind of a message, and whether it is routine. It notes what a status tells its receiver.
func (r *recorder) classify(payload gossip.Message, m *Message) (kind MessageKind, routine bool) {
	switch p := payload.(type) {
	case *gossip.LogBatch:
		switch {
		case p.Kind == gossip.PulledBatch:
			return Resend, false
		case string(p.Origin.Node) == r.lesson.Nodes[m.From].ID:
			return Push, false
		}
		return Forward, false
	case *gossip.Status:
		link := [2]int{m.From, m.To}
		told := r.traffic.told[link]
		news := false
		for _, dot := range p.Vector {
			if dot.Seq > told.At(dot.Origin) {
				news = true
				if !m.Lost {
					told.Set(dot.Origin, dot.Seq)
				}
			}
		}
		r.traffic.told[link] = told
		if p.Hash == 0 {
			return Ack, !news
		}
		return Status, !news || r.inspector.nodes[m.To].vector.Covers(p.Vector)
	case *gossip.Pull:
		return Pull, false
	case *gossip.Comparison:
		return Comparison, p.Step == compare.Sums && p.Depth == 0
	case *gossip.LeaseMessage:
		return Lease, true
	case *gossip.MembershipMessage:
		return Membership, p.Step == membership.CheckQuorum || p.Step == membership.QuorumAck
	}
	return Snapshot, false
}

// addProtocol records a message that carries no write, unless it is routine and nothing else happens
// around that time.
func (r *recorder) addProtocol(m Message, payload gossip.Message) {
	if m.Sent < 0 || (m.Routine && !r.eventful()) {
		return
	}
	if len(r.out.Protocol) >= MaxProtocol {
		if r.out.ProtocolEnds == nil {
			r.out.ProtocolEnds = new(m.Sent)
		}
		return
	}
	m.Content = r.content(payload)
	if status, ok := payload.(*gossip.Status); ok && m.Kind == Status && !m.Routine && !m.Lost {
		at := landing{from: m.From, to: m.To, at: m.Arrives}
		r.traffic.flying[at] = report{index: len(r.out.Protocol), vector: status.Vector}
	}
	r.out.Protocol = append(r.out.Protocol, m)
}

// eventful reports whether the present is within routineWindow of an event.
func (r *recorder) eventful() bool {
	near := func(t time.Duration) bool { return (r.now - t).Abs() <= routineWindow }
	if near(r.cfg.Warmup) || near(r.traffic.lastEvent) {
		return true
	}
	for _, a := range r.cfg.Script {
		if near(a.At) || near(a.At+routineWindow) { // an operation may have to wait
			return true
		}
	}
	return slices.ContainsFunc(r.cfg.Faults, func(f sim.Fault) bool { return near(f.At) || near(f.At+f.For) })
}

// content returns the index of the contents of m. A node sends one message to several peers in a
// row, and those share their contents.
func (r *recorder) content(m gossip.Message) int {
	if m != r.traffic.last {
		r.traffic.last = m
		r.out.Contents = append(r.out.Contents, r.decode(m))
	}
	return len(r.out.Contents) - 1
}
