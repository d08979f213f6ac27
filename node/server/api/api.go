// Package api contains the code that the HTTP front ends of a node share: request headers,
// bookmarks, waiting for a suitable read view, reserving memory and error responses.
package api

import (
	"context"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/bookmark"
	"hearsay/store"
)

// A Backend is the node behind a front end. It must be safe for concurrent use.
type Backend interface {
	// Alive returns an error once the node has stopped.
	Alive() error
	// View returns the latest view, which the caller must close.
	View() *kv.View
	// ViewChanged returns a channel that is closed when there is a newer view, or nil if the node
	// has stopped. Call it before View, so that no change is missed.
	ViewChanged() <-chan struct{}
	// Flush says that a request is waiting for a newer view; see node.Flush.
	Flush()
	// WaitIsStuck reports whether a wait for a newer view is unlikely to succeed soon. overdue says
	// that the client's recent waits have been unusually long.
	WaitIsStuck(overdue bool) bool
	// MemberIsSilent reports whether the node has lacked news of some member for longer than usual.
	MemberIsSilent() bool
	// Write submits ws and waits for their acknowledgements, which it returns in the same order. On
	// error it returns the replies of the leading writes that succeeded. The node retains the data
	// of ws, and takes ownership of their uploads even on error.
	Write(ctx context.Context, ws []node.Write) ([]node.Reply, error)
	Identity() Identity
	// BookmarkKey returns the key that signs the cluster's bookmarks.
	BookmarkKey() bookmark.Key
	Staging() Staging
	Profiles() *Profiles
}

// Identity identifies a node.
type Identity struct {
	Cluster string // name of the cluster
	Node    store.NodeID
	Name    string // human-readable label; not necessarily unique
	Region  string
}
