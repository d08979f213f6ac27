package gossip

import "hearsay/store"

// A Path is the mechanism by which an entry reached a node.
type Path string

// These are all paths.
const (
	PathFresh    Path = "fresh"    // its writer pushed it
	PathRelay    Path = "relay"    // another node forwarded it
	PathPull     Path = "pull"     // this node pulled it
	PathSnapshot Path = "snapshot" // it was part of a snapshot
)

// A Via describes how an entry reached a node.
type Via struct {
	From store.NodeID
	Path Path
	// OutOfOrder is set if earlier rows of the entry's origin are still missing.
	OutOfOrder bool
}

// pathOf returns the path of a log batch of origin that the node from has sent. pullSource is the node
// that the origin is being pulled from, if any.
func pathOf(from store.NodeID, origin store.Origin, pullSource store.NodeID) Path {
	switch from {
	case pullSource:
		return PathPull
	case origin.Node:
		return PathFresh
	}
	return PathRelay
}
