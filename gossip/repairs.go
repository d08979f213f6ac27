package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/repair"
	"hearsay/store"
)

// A valueFetcher downloads the large values of repaired entries; see downloads.
type valueFetcher interface {
	IsFull() bool
	StartFromSender(now clock.Reading, entry *store.Entry, via Via, replace bool)
}

// repairs periodically compares the replica with that of a random peer. It implements repair.Node.
type repairs struct {
	repair.Replica
	rand      Rand
	out       *outbox
	peers     *peerSet
	downloads valueFetcher

	repairer *repair.Repairer
}

// newRepairs gives each node a random phase, to spread the comparisons of a cluster over time.
func newRepairs(self store.NodeID, cfg *Config, rand Rand, out *outbox, replica repair.Replica, peers *peerSet, downloads valueFetcher) *repairs {
	phase := rand("repair phase", hashText(string(self)), 0) % uint64(cfg.RepairInterval)
	repairer := repair.New(repair.Config{Interval: cfg.RepairInterval, Scrub: cfg.Scrub, MaxBytes: cfg.MaxBatchBytes}, time.Duration(phase))
	return &repairs{Replica: replica, rand: rand, out: out, peers: peers, downloads: downloads, repairer: repairer}
}

// NextTick returns when Tick must be called.
func (r *repairs) NextTick() time.Duration { return r.repairer.NextTick() }

// Tick scrubs part of the replica and, if canCompare is set, starts a comparison with a peer.
func (r *repairs) Tick(now clock.Reading, facts Facts, canCompare bool) error {
	peers := r.peers.All()
	if err := r.repairer.Tick(now, r); err != nil || len(peers) == 0 || !canCompare {
		return err
	}
	p := peers[r.rand("repair", uint64(now.Mono), 0)%uint64(len(peers))]
	return r.repairer.Begin(r, p.ID, facts.Epoch, facts.Stable, facts.Resolved)
}

// Receive continues a comparison. It drops m if the two replicas may legitimately differ, because they
// have different epochs or stable timestamps or because this node is behind.
func (r *repairs) Receive(now clock.Reading, facts Facts, p *peer, m *Repair) error {
	if m.Epoch != facts.Epoch || m.Stable != facts.Stable || facts.Resolved.Compare(m.Through) < 0 {
		return nil
	}
	return r.repairer.Receive(now, r, p.ID, m)
}

func (r *repairs) Rand(purpose string, a, b uint64) uint64 { return r.rand(purpose, a, b) }

func (r *repairs) Observe(event repair.Event) { r.out.Observe(event) }

func (r *repairs) Send(to store.NodeID, m *repair.Message) {
	if r.peers.Get(to) != nil {
		r.out.Send(to, m)
	}
}

func (r *repairs) FetchValue(now clock.Reading, from store.NodeID, entry *store.Entry, replace bool) {
	if r.peers.Get(from) != nil && !r.downloads.IsFull() {
		r.downloads.StartFromSender(now, entry, Via{From: from, Path: PathRepair}, replace)
	}
}
