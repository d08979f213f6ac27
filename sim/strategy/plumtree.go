package strategy

import (
	"maps"
	"slices"
	"time"
)

func init() { Register("plumtree", newPlumtree) }

// plumtree is the protocol of Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees", SRDS 2007,
// with one shared tree and without the optimization. A node pushes a rumor to its eager neighbors,
// and only announces it to the lazy ones. A link that delivers a duplicate becomes lazy, so the
// eager links converge to a tree. A link becomes eager again if a rumor that it has announced does
// not arrive. A random symmetric overlay stands in for HyParView.
type plumtree struct {
	node      *Node
	links     int                // the least number of neighbors
	timeout   time.Duration      // how long to wait for an announced rumor
	eager     map[NodeID]bool    // has all neighbors, and is false for the lazy ones
	announced map[Rumor][]NodeID // who has announced each rumor that has not arrived
}

// The signals have the names that the paper gives them.
const (
	plumtreeNeighbor = iota
	plumtreeIHave
	plumtreeGraft
	plumtreePrune
)

func newPlumtree(n *Node) Strategy {
	t := &plumtree{
		node:      n,
		links:     n.Int("links", 4),
		timeout:   n.Duration("timeout", 500*time.Millisecond),
		eager:     map[NodeID]bool{},
		announced: map[Rumor][]NodeID{},
	}
	n.Every(200*time.Millisecond, t.addNeighbors)
	return t
}

func (t *plumtree) addNeighbors() {
	for _, peer := range t.node.RandomPeers(t.links - len(t.eager)) {
		if _, neighbor := t.eager[peer]; !neighbor {
			t.eager[peer] = true
			t.node.Signal(peer, Signal{Kind: plumtreeNeighbor})
		}
	}
}

func (t *plumtree) PeerChanged(peer NodeID, up bool) {
	if !up {
		delete(t.eager, peer)
	}
}

func (t *plumtree) Heard(push Push) {
	if push.From != t.node.Self() {
		t.eager[push.From] = !push.Again
	}
	if push.Again {
		t.node.Signal(push.From, Signal{Kind: plumtreePrune})
		return
	}
	delete(t.announced, push.Rumor)
	for _, peer := range slices.Sorted(maps.Keys(t.eager)) {
		switch {
		case peer == push.From:
		case t.eager[peer]:
			t.node.Push(peer, push.Rumor)
		default:
			t.node.Signal(peer, Signal{Kind: plumtreeIHave, Rumors: []Rumor{push.Rumor}})
		}
	}
}

func (t *plumtree) Signaled(from NodeID, signal Signal) {
	switch signal.Kind {
	case plumtreeNeighbor:
		t.eager[from] = true
	case plumtreePrune:
		t.eager[from] = false
	case plumtreeGraft:
		t.eager[from] = true
		t.node.Push(from, signal.Rumors[0])
	case plumtreeIHave:
		t.await(signal.Rumors[0], from)
	}
}

// await notes that a neighbor has announced a rumor.
func (t *plumtree) await(rumor Rumor, from NodeID) {
	if t.node.Knows(rumor) {
		return
	}
	if _, waiting := t.announced[rumor]; !waiting {
		t.node.After(t.timeout, func() { t.graft(rumor) })
	}
	t.announced[rumor] = append(t.announced[rumor], from)
}

// graft asks the next neighbor that has announced a missing rumor for it, and adds that link to the
// tree.
func (t *plumtree) graft(rumor Rumor) {
	sources := t.announced[rumor]
	if len(sources) == 0 {
		delete(t.announced, rumor)
		return
	}
	t.announced[rumor] = sources[1:]
	t.eager[sources[0]] = true
	t.node.Signal(sources[0], Signal{Kind: plumtreeGraft, Rumors: []Rumor{rumor}})
	t.node.After(t.timeout/2, func() { t.graft(rumor) })
}
