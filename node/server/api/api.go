// Package api has what the HTTP front ends of a node share.
package api

import (
	"context"
	"errors"

	"hearsay/node"
	"hearsay/node/bookmark"
	"hearsay/node/kv"
	"hearsay/store"
)

var (
	// ErrOverloaded means that nothing was changed, because there was no memory in time.
	ErrOverloaded = errors.New("api: the node is overloaded")
	// ErrStopped means that the node is stopping. A write may have been accepted.
	ErrStopped = errors.New("api: the node is stopping")
)

// A Backend is a node. It is safe for concurrent use.
type Backend interface {
	// View returns the latest view. The caller closes it.
	View() *kv.View
	// ViewChanged returns a channel that is closed when there is a newer view, or nil after a
	// stop. Take it before the view.
	ViewChanged() <-chan struct{}
	// Write executes ws and waits for their acknowledgement. The replies have the same order.
	// Beside an error, they are those of the first writes that are done. The node retains the
	// data of ws, and always takes over their uploads.
	Write(ctx context.Context, ws []node.Write) ([]node.Reply, error)
	Identity() Identity
	// BookmarkKey signs the cluster's bookmarks.
	BookmarkKey() bookmark.Key
	Staging() Staging
	Profiles() *Profiles
}

// Identity names a node.
type Identity struct {
	Cluster string // id
	Node    store.NodeID
	Name    string // a label, not unique
	Region  string
}
