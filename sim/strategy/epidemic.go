package strategy

func init() {
	Register("epidemic", func(n *Node) Strategy { return &epidemic{node: n, fanout: n.Int("fanout", 3)} })
}

// epidemic passes each rumor on, once, to random peers. This is "infect and die" in Eugster,
// Guerraoui, Kermarrec and Massoulié, "Epidemic Information Dissemination in Distributed Systems",
// IEEE Computer 2004.
type epidemic struct {
	Silent
	node   *Node
	fanout int
}

// Heard passes a new rumor on.
func (e *epidemic) Heard(push Push) {
	if push.Again {
		return
	}
	for _, peer := range e.node.RandomPeers(e.fanout) {
		e.node.Push(peer, push.Rumor)
	}
}
