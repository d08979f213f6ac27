package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/compare"
	"hearsay/store"
)

// comparisons periodically compares the replica with that of a random peer. It implements
// compare.Node.
type comparisons struct {
	compare.Replica
	rand       Rand
	out        *outbox
	peers      *peerSet
	membership epochSource

	comparer *compare.Comparer
}

// newComparisons gives each node a random phase, to spread the comparisons of a cluster over time.
//
// The purposes of the random draws are called "repair". Renaming them would change the run of every
// seed.
func newComparisons(
	self store.NodeID,
	cfg *Config,
	rand Rand,
	out *outbox,
	replica compare.Replica,
	peers *peerSet,
	membership epochSource,
) *comparisons {
	phase := rand("repair phase", hashText(string(self)), 0) % uint64(cfg.CompareInterval)
	comparer := compare.New(compare.Config{Interval: cfg.CompareInterval, Scrub: cfg.Scrub}, time.Duration(phase))
	return &comparisons{Replica: replica, rand: rand, out: out, peers: peers, membership: membership, comparer: comparer}
}

// NextTick returns when Tick must be called.
func (c *comparisons) NextTick() time.Duration { return c.comparer.NextTick() }

// Tick scrubs part of the replica and, if canCompare is set, starts a comparison with a peer.
func (c *comparisons) Tick(now clock.Reading, facts Facts, canCompare bool) error {
	if err := c.comparer.Tick(now, c); err != nil {
		return err
	}
	peers := c.peers.All()
	if len(peers) == 0 || !canCompare {
		return nil
	}
	p := peers[c.rand("repair", uint64(now.Mono), 0)%uint64(len(peers))]
	return c.comparer.Begin(c, p.ID, facts.Epoch, facts.Stable, facts.Resolved)
}

// Receive continues a comparison. It drops m if the two replicas may legitimately differ, because
// they have different epochs or stable timestamps or because this node is behind.
func (c *comparisons) Receive(now clock.Reading, facts Facts, p *peer, m *Comparison) error {
	if m.Epoch != facts.Epoch || m.Stable != facts.Stable || facts.Resolved.Compare(m.Through) < 0 {
		return nil
	}
	return c.comparer.Receive(now, c, p.ID, m)
}

// Mismatches returns the members whose entries differ from this node's, sorted by node ID.
func (c *comparisons) Mismatches() []Mismatch { return c.comparer.Mismatches() }

// Damaged reports whether this node has found that the entries on its disk are not those that it
// wrote.
func (c *comparisons) Damaged() bool { return c.comparer.Damaged() }

func (c *comparisons) Rand(purpose string, a, b uint64) uint64 { return c.rand(purpose, a, b) }

func (c *comparisons) Observe(event compare.Event) { c.out.Observe(event) }

func (c *comparisons) IsMember(id store.NodeID) bool {
	_, member := c.membership.Epoch().Member(id)
	return member
}

func (c *comparisons) Send(to store.NodeID, m *compare.Message) {
	if c.peers.Get(to) != nil {
		c.out.Send(to, m)
	}
}
