package strategy

import (
	"maps"
	"slices"
)

func init() { Register("push-pull", newPushPull) }

// pushPull is anti-entropy with lists of recent updates, from Demers et al., "Epidemic Algorithms
// for Replicated Database Maintenance", PODC 1987, section 1.3. In each round, a node and a random
// peer exchange the lists of their recent rumors, and each asks for the ones that it lacks.
type pushPull struct {
	Silent
	node   *Node
	rounds int           // for how many rounds a rumor is recent
	recent map[Rumor]int // the number of rounds since each was heard
}

// The signals of an exchange.
const (
	pushPullOffer = iota
	pushPullCounteroffer
	pushPullRequest
)

func newPushPull(n *Node) Strategy {
	p := &pushPull{node: n, rounds: n.positive("rounds", 10), recent: map[Rumor]int{}}
	n.Every(n.interval(), p.round)
	return p
}

func (p *pushPull) round() {
	for _, peer := range p.node.RandomPeers(1) {
		p.node.Signal(peer, Signal{Kind: pushPullOffer, Rumors: p.list()})
	}
	for rumor := range p.recent { // the order does not matter here
		p.recent[rumor]++
		if p.recent[rumor] >= p.rounds {
			delete(p.recent, rumor)
		}
	}
}

// list returns the recent rumors that the node can still push.
func (p *pushPull) list() []Rumor {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.recent)), func(rumor Rumor) bool { return !p.node.Knows(rumor) })
}

func (p *pushPull) Heard(push Push) {
	if !push.Again {
		p.recent[push.Rumor] = 0
	}
}

func (p *pushPull) Signaled(from NodeID, signal Signal) {
	if signal.Kind == pushPullRequest {
		for _, rumor := range signal.Rumors {
			p.node.Push(from, rumor)
		}
		return
	}
	if lacking := slices.DeleteFunc(signal.Rumors, p.node.Knows); len(lacking) > 0 {
		p.node.Signal(from, Signal{Kind: pushPullRequest, Rumors: lacking})
	}
	if signal.Kind == pushPullOffer && len(p.recent) > 0 {
		p.node.Signal(from, Signal{Kind: pushPullCounteroffer, Rumors: p.list()})
	}
}
