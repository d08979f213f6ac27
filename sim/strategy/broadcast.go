package strategy

func init() {
	Register("broadcast", func(n *Node) Strategy { return &broadcast{node: n} })
}

// broadcast pushes a write from its writer to every node. This is "direct mail" in Demers et al.,
// "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987, section 1.2.
type broadcast struct {
	Silent
	node *Node
}

func (b *broadcast) Heard(push Push) {
	if push.From != b.node.Self() {
		return
	}
	for _, peer := range b.node.Peers() {
		b.node.Push(peer, push.Rumor)
	}
}
