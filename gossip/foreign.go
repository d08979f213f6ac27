package gossip

import (
	"cmp"
	"fmt"
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// foreignPeers are nodes of other clusters of this one's name. A node says to which cluster its
// disk belongs when a stream begins (bootcheck.History), and to a node that is no member it sends
// its epoch first. Of a foreign node nothing else is believed, and nothing else is sent to it.
type foreignPeers struct {
	cluster uint64 // of this node, as enterCluster knows
	peers   []Peer // see Foreign
}

// Foreign returns the nodes of other clusters of this one's name to which there is a stream, by id.
// The caller does not change them.
func (e *Engine) Foreign() []Peer { return e.foreign.peers }

// isForeign reports whether the node id has said that it belongs to another cluster, or was left
// behind by a recovery.
func (e *Engine) isForeign(id store.NodeID) bool {
	epoch := e.membership.Epoch()
	return e.boots.disks.IsForeign(epoch.Cluster, id) || epoch.WasLost(id)
}

// CheckRecovery is membership.Membership.CheckRecovery with the peers that are up now. It also
// refuses while this node installs a snapshot, and refuses survivors whose timestamps ran ahead, because the new cluster would have to wait for these.
func (e *Engine) CheckRecovery(lost []store.NodeID) error {
	if err := e.membership.CheckRecovery(lost, e.peerIDs()); err != nil {
		return err
	}
	switch {
	case e.NeedsSnapshot():
		return fmt.Errorf("%w: this node has only part of a snapshot: ask a survivor that has all data; "+
			"if there is none, create a new cluster on empty directories and restore a backup", membership.ErrRecover)
	case e.snapshot != nil:
		return fmt.Errorf("%w: this node is installing a snapshot: wait for that, or restart the node if its donor is lost", membership.ErrRecover)
	}
	for _, m := range e.membership.Epoch().Members {
		if p := e.peer(m.Node); p != nil && p.stopped || m.Node == e.self.ID && e.hasStopped() {
			return fmt.Errorf("%w: the timestamps of %s ran ahead of the other clocks: back it up, switch it off and add it to --lost",
				membership.ErrRecover, cmp.Or(m.Name, string(m.Node)))
		}
	}
	return nil
}

// addForeign notes that there is a stream to p, of another cluster, and answers with this node's
// epoch, from which p learns whether its cluster was replaced.
func (e *Engine) addForeign(p Peer) {
	i, known := slices.BinarySearchFunc(e.foreign.peers, p.ID, comparePeer)
	if !known {
		e.foreign.peers = slices.Insert(slices.Clone(e.foreign.peers), i, p)
		e.replica.Observe(ForeignClusterDetected{Peer: p})
	}
	e.membership.AnnounceEpoch(p.ID)
}

// remindEvery is in one of how many rounds of statuses foreign nodes get the epoch.
const remindEvery = 15

// remindForeign sends the epoch again, because a replaced node that missed it would keep serving.
func (e *Engine) remindForeign() {
	if e.status.round%remindEvery != 0 {
		return
	}
	for _, p := range e.foreign.peers {
		e.membership.AnnounceEpoch(p.ID)
	}
}

func (e *Engine) forgetForeign(id store.NodeID) {
	if i, known := slices.BinarySearchFunc(e.foreign.peers, id, comparePeer); known {
		e.foreign.peers = slices.Delete(slices.Clone(e.foreign.peers), i, i+1)
	}
}

// receiveMembership takes in what from says of its cluster, and all else if that is this one.
func (e *Engine) receiveMembership(now clock.Reading, from store.NodeID, m *MembershipMessage) {
	own := e.membership.Epoch()
	if _, member := own.Member(from); m.Step == membership.Decided && !member && own.Number > 0 && m.Value.Cluster != own.Cluster {
		if err := e.boots.disks.SetCluster(own.Cluster, from, m.Value.Cluster); err != nil {
			e.replica.Observe(MessageRefused{From: from, Why: err.Error()})
			return
		}
	}
	if m.Step == membership.Decided || !e.isForeign(from) {
		e.membership.Receive(now.Mono, from, &m.Message)
	}
	if p := e.peer(from); p != nil && e.isForeign(from) {
		e.PeerDown(now, from)
		e.addForeign(p.Peer)
	}
}

// enterCluster parts with the peers of other clusters, once this node knows its own. The other
// nodes that are no members get the epoch.
func (e *Engine) enterCluster(now clock.Reading) {
	epoch := e.membership.Epoch()
	if epoch.Cluster == e.foreign.cluster {
		return
	}
	e.foreign.cluster = epoch.Cluster
	for _, p := range slices.Clone(e.peers.all) {
		if _, member := epoch.Member(p.ID); member {
			continue
		}
		if e.isForeign(p.ID) {
			e.PeerDown(now, p.ID)
			e.addForeign(p.Peer)
		} else {
			e.membership.AnnounceEpoch(p.ID)
		}
	}
}
