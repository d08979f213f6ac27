package gossip

import (
	"cmp"
	"slices"

	"hearsay/store"
)

// foreignPeers tracks the connected nodes that belong to another cluster with the same name. A node
// states its cluster when it connects (see clonecheck.History), and again when it introduces itself
// to a non-member. Epochs are the only messages that are exchanged with a foreign node.
type foreignPeers struct {
	out        *outbox
	membership foreignMembership
	clones     clusterRegistry

	cluster uint64 // this node's cluster, as of the last FollowCluster
	peers   []Peer // sorted by ID; copied on write, because All shares it
}

// foreignMembership is the part of the membership that deals with other clusters.
type foreignMembership interface {
	epochSource
	AnnounceEpoch(to ...store.NodeID)
	Departed(id store.NodeID) bool
}

// A clusterRegistry knows which nodes have said that they belong to another cluster.
type clusterRegistry interface {
	InOtherCluster(id store.NodeID) bool
}

func newForeignPeers(out *outbox, membership foreignMembership, clones clusterRegistry) *foreignPeers {
	return &foreignPeers{out: out, membership: membership, clones: clones, cluster: membership.Epoch().Cluster}
}

// All returns the connected nodes of other clusters, sorted by ID. The caller must not modify the
// result.
func (f *foreignPeers) All() []Peer { return f.peers }

// IsForeign reports whether the node id belongs to another cluster. That includes a former member
// that was declared lost when this cluster was recovered, and a member that has moved on to a
// successor.
func (f *foreignPeers) IsForeign(id store.NodeID) bool {
	return f.clones.InOtherCluster(id) || f.membership.Epoch().WasLost(id) || f.membership.Departed(id)
}

// FollowCluster reports whether this node's cluster has changed since the last call.
func (f *foreignPeers) FollowCluster() (changed bool) {
	old := f.cluster
	f.cluster = f.membership.Epoch().Cluster
	return f.cluster != old
}

// Add records a connection to a foreign node and sends it this node's epoch, from which it can
// learn that a recovery has replaced its cluster.
func (f *foreignPeers) Add(info Peer) {
	if i, found := f.find(info.ID); !found {
		f.peers = slices.Insert(slices.Clone(f.peers), i, info)
		f.out.Observe(ForeignClusterDetected{Peer: info})
	}
	f.membership.AnnounceEpoch(info.ID)
}

// Remove records that the node id has disconnected, or is no longer foreign.
func (f *foreignPeers) Remove(id store.NodeID) {
	if i, found := f.find(id); found {
		f.peers = slices.Delete(slices.Clone(f.peers), i, i+1)
	}
}

// remindEvery is the number of status rounds between two announcements to foreign nodes.
const remindEvery = 15

// Remind periodically sends this node's epoch to the foreign nodes again. A node that has missed
// the announcement of a recovery would otherwise never learn that this node has left its cluster.
func (f *foreignPeers) Remind(round uint64) {
	if round%remindEvery != 0 {
		return
	}
	for _, info := range f.peers {
		f.membership.AnnounceEpoch(info.ID)
	}
}

func (f *foreignPeers) find(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(f.peers, id, func(info Peer, id store.NodeID) int { return cmp.Compare(info.ID, id) })
}
