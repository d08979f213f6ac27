package play

import (
	"fmt"
	"slices"
)

// A Spread describes how one write reaches the nodes.
type Spread struct {
	Write      int        `json:"write"`
	Deliveries []Delivery `json:"deliveries"`
}

// A Delivery is a message that has brought the write to a node.
type Delivery struct {
	Message int    `json:"message"` // the index into Recording.Messages
	At      Millis `json:"at"`      // when the message had arrived and its receiver had applied the write
	Effect  Effect `json:"effect"`
}

// An Effect is what a Delivery means to its receiver.
type Effect string

// The effects.
const (
	Pushed    Effect = "pushed"    // the write is new, and a chain of pushes has brought it from its origin
	Fetched   Effect = "fetched"   // the write is new, and the receiver or one of its neighbours had to ask for it
	Duplicate Effect = "duplicate" // another message has arrived first
)

// analyzeSpreading follows the first write to all nodes. Its outcome is "all pushed" if every node
// first got the write by a push, and "some missed" otherwise.
func (r *recorder) analyzeSpreading() {
	writes := r.out.watchedWrites()
	if writes == nil {
		return
	}
	write := writes[0]
	nodes := len(r.lesson.Nodes)
	op := r.out.Operations[write]
	deliveries, lastPush := r.deliveries(write)
	r.out.Spread = &Spread{Write: write, Deliveries: deliveries}

	effects := map[Effect]int{}
	lastNews := r.out.stored(op.Node, write).At // when a push last informs a node
	for _, d := range deliveries {
		if d.Effect == Pushed {
			lastNews = max(lastNews, d.At)
		}
		effects[d.Effect]++
		if d.Effect == Fetched && effects[Fetched] == 1 {
			m := r.out.Messages[d.Message]
			r.note(d.At, "%s has found out that it lacks the write, and fetches it from %s.", r.name(m.To), r.name(m.From))
		}
	}

	copies, far := r.countMessages(write)
	var everywhere Millis
	for node := range nodes {
		everywhere = max(everywhere, r.received(node, write))
	}

	reached := 1 + effects[Pushed]
	newRelay := r.noteNewRelay(write)
	switch {
	case reached == nodes:
		r.decide(lastPush, "Pushes alone have brought %s to all %d nodes. That took %d messages (%d between cities), "+
			"of which %s wasted on a node that already knew.", r.quoteWrite(write), nodes, copies, far, were(effects[Duplicate]))
	case newRelay != "":
		r.decide(lastPush, "%s%s", newRelay, r.describeLaterRead(lastPush))
	case !r.spreadsBeforePull(write) && everywhere != never:
		r.decide(everywhere, "No push has left %s. The other nodes had to find out that they lack %s, and fetch it. "+
			"That reaches everybody, but took %v.",
			r.lesson.Regions[r.lesson.Nodes[op.Node].Region].Name, r.quoteWrite(write), everywhere-op.Invoked)
	default:
		r.decide(lastNews,
			"A node passes the write on for one round only, so the pushes die out at %d of the %d nodes. "+
				"A node that they miss finds out by comparing with a peer, and fetches the write.", reached, nodes)
	}

	if everywhere != r.out.Decisive.At {
		r.note(everywhere, "All %d nodes have the write.", nodes)
	}
	if reached == nodes {
		r.addOutcome("all pushed")
	} else {
		r.addOutcome("some missed")
	}
	r.out.Costs = []Cost{
		r.costUntil("everywhere", "Time to reach all", op.Invoked, everywhere),
		countCost("copies", "Messages with the write", copies),
		countCost("far", "Of those, between cities", far),
		countCost("missed", "Nodes left to fetch it", nodes-reached),
	}
}

// countMessages returns how many messages carry a write, and how many of those travel between
// regions.
func (r *recorder) countMessages(write int) (all, far int) {
	for _, m := range r.out.Messages {
		if !slices.Contains(m.Writes, write) {
			continue
		}
		all++
		if r.isFar(m) {
			far++
		}
	}
	return all, far
}

// spreadsBeforePull reports whether a write is forwarded or leaves its region before any node pulls
// it.
func (r *recorder) spreadsBeforePull(write int) bool {
	for _, m := range r.out.Messages {
		switch {
		case !slices.Contains(m.Writes, write):
		case m.Kind == Resend:
			return false
		case m.Kind == Forward || r.isFar(m):
			return true
		}
	}
	return false
}

// were returns a phrase such as "1 was" or "3 were".
func were(n int) string {
	switch n {
	case 0:
		return "none was"
	case 1:
		return "1 was"
	}
	return fmt.Sprint(n, " were")
}

// isFar reports whether m travels between regions.
func (r *recorder) isFar(m Message) bool {
	return r.lesson.Nodes[m.To].Region != r.lesson.Nodes[m.From].Region
}

// deliveries returns the deliveries of a write in the order in which they were sent, and the time
// of the last one that belongs to a chain of pushes.
func (r *recorder) deliveries(write int) (all []Delivery, lastPush Millis) {
	origin := r.out.Operations[write].Node
	all = []Delivery{}
	lastPush = r.out.stored(origin, write).At
	// For each node, pushed is when a chain of pushes first reached it. A node that forwards a
	// write before that time has pulled it.
	pushed := slices.Repeat([]Millis{never}, len(r.out.NodeStates))
	pushed[origin] = 0
	first := map[int]int{} // for each node, the delivery that arrives first
	for i, m := range r.out.Messages {
		d := Delivery{Message: i, At: max(m.Arrives, r.received(m.To, write)), Effect: Fetched}
		if m.Lost || d.At > r.out.Duration || !slices.Contains(m.Writes, write) {
			continue
		}
		if m.Kind != Resend && pushed[m.From] <= m.Sent {
			d.Effect = Pushed
			pushed[m.To] = min(pushed[m.To], m.Arrives)
			lastPush = max(lastPush, d.At)
		}
		if rival, ok := first[m.To]; !ok || m.Arrives < r.out.Messages[all[rival].Message].Arrives {
			first[m.To] = len(all)
		}
		all = append(all, d)
	}
	for i, d := range all {
		if to := r.out.Messages[d.Message].To; to == origin || first[to] != i {
			all[i].Effect = Duplicate
		}
	}
	return all, lastPush
}

// noteNewRelay narrates each push of a write that replaces an unacknowledged one. If a relay never
// stores the write, it returns a sentence about its replacement.
func (r *recorder) noteNewRelay(write int) (newRelay string) {
	lastPush := map[int]Message{} // the latest push to each other region
	for _, m := range r.out.Messages {
		if m.Kind != Push || !r.isFar(m) || !slices.Contains(m.Writes, write) {
			continue
		}
		region := r.lesson.Nodes[m.To].Region
		if earlier, ok := lastPush[region]; ok && m.Sent > earlier.Sent+longWait {
			origin := r.name(m.From)
			old := r.name(earlier.To)
			next := r.name(m.To)
			r.note(m.Sent, "%s has no ack from %s, so it sends the write to %s instead.", origin, old, next)
			if r.received(earlier.To, write) == never {
				newRelay = fmt.Sprintf("The relay %s sent no ack for %v, so %s suspected a failure and pushed %s to %s instead.",
					old, m.Sent-earlier.Sent, origin, r.quoteWrite(write), next)
			}
		}
		lastPush[region] = m
	}
	return newRelay
}
