package strategy

import "strconv"

func init() { Register("serf", newSerf) }

// serf gossips like HashiCorp's Serf and memberlist, with their defaults for a LAN. They extend
// Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group
// Membership Protocol", DSN 2002, section 4.1. In each round, a node pushes all queued rumors to a
// few random peers. It drops a rumor after retransmit · ⌈log₁₀(nodes + 1)⌉ pushes. Unlike
// memberlist, it does not limit a round to one packet per peer.
type serf struct {
	Silent
	node               *Node
	fanout, retransmit int
	queue              []serfRumor
}

type serfRumor struct {
	rumor      Rumor
	pushesLeft int
}

func newSerf(n *Node) Strategy {
	s := &serf{node: n, fanout: n.Int("fanout", 3), retransmit: n.positive("retransmit", 4)}
	n.Every(n.interval(), s.round)
	return s
}

func (s *serf) Heard(push Push) {
	if push.Again {
		return
	}
	digits := len(strconv.Itoa(len(s.node.Peers()) + 1)) // ⌈log₁₀(nodes + 1)⌉ without rounding errors
	s.queue = append(s.queue, serfRumor{rumor: push.Rumor, pushesLeft: s.retransmit * digits})
}

func (s *serf) round() {
	for _, peer := range s.node.RandomPeers(s.fanout) {
		kept := s.queue[:0]
		for _, queued := range s.queue {
			s.node.Push(peer, queued.rumor)
			queued.pushesLeft--
			if queued.pushesLeft > 0 {
				kept = append(kept, queued)
			}
		}
		s.queue = kept
	}
}
