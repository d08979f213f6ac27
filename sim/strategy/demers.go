package strategy

import (
	"maps"
	"slices"
	"time"
)

func init() { Register("demers", newDemers) }

// demers is rumor mongering with feedback and a counter, from Demers et al., "Epidemic Algorithms
// for Replicated Database Maintenance", PODC 1987, section 1.4 and table 1. In each round, a node
// pushes each hot rumor to one random peer. It loses interest in a rumor after k pushes in a row
// that the peer did not need.
//
// The table assumes rounds in lockstep, in which a peer needs a rumor if it lacked it when the
// round began. Rounds follow the monotonic clock, so they are in lockstep on nodes that have
// started together.
type demers struct {
	Silent
	node     *Node
	k        int
	interval time.Duration
	hot      map[Rumor]int // the rumors that the node still spreads, each with its number of unneeded pushes in a row
	news     []Rumor       // first heard in this round
}

// The answers to a push.
const (
	demersNeeded = iota
	demersUnneeded
)

func newDemers(n *Node) Strategy {
	d := &demers{node: n, k: n.positive("k", 2), interval: n.interval(), hot: map[Rumor]int{}}
	d.beginRound()
	return d
}

func (d *demers) beginRound() {
	for _, rumor := range d.news {
		d.hot[rumor] = 0
	}
	d.news = nil
	d.node.After(d.interval/4, d.pushHot) // by then, every node has begun the round
	d.node.After(d.interval-d.node.Now()%d.interval, d.beginRound)
}

func (d *demers) pushHot() {
	for _, rumor := range slices.Sorted(maps.Keys(d.hot)) {
		for _, peer := range d.node.RandomPeers(1) {
			d.node.Push(peer, rumor)
		}
		if !d.node.Knows(rumor) {
			delete(d.hot, rumor)
		}
	}
}

func (d *demers) Heard(push Push) {
	if !push.Again {
		d.news = append(d.news, push.Rumor)
	}
	answer := Signal{Kind: demersUnneeded, Rumors: []Rumor{push.Rumor}}
	if slices.Contains(d.news, push.Rumor) {
		answer.Kind = demersNeeded
	}
	d.node.Signal(push.From, answer)
}

func (d *demers) Signaled(_ NodeID, answer Signal) {
	rumor := answer.Rumors[0]
	switch unneeded, hot := d.hot[rumor]; {
	case !hot:
	case answer.Kind == demersNeeded:
		d.hot[rumor] = 0
	case unneeded+1 < d.k:
		d.hot[rumor]++
	default:
		delete(d.hot, rumor)
	}
}
