package backup

import (
	"context"
	"errors"

	"hearsay/node/kv"
	"hearsay/node/server/internal/budget"
	"hearsay/store"
)

// A restore streams its keys, but holds the namespaces of both the backup and the cluster. These
// are their sizes in memory.
const (
	bufferBytes  = 256 << 10 // the buffers of the reader and of a large value
	catalogBytes = 640       // a namespace in a catalog, without its title
	stepBytes    = 896       // the step for a namespace of the backup, without its title
)

var errNoMemory = errors.New("the namespaces do not fit into memory, so nothing was restored; use an idle node or raise its memory limit")

// A reservation is the memory that a restore has taken from the node's budget so far.
type reservation int

// grow does not wait, because two restores could then wait for each other.
func (r *reservation) grow(ctx context.Context, bytes int) error {
	*r += reservation(bytes)
	if !budget.TryReserve(ctx, bufferBytes+int64(*r)) {
		return errNoMemory
	}
	return nil
}

// catalogCost returns the memory for e in a catalog, where its title is parsed twice.
func catalogCost(e *store.Entry) int { return catalogBytes + 4*len(e.Value) }

// stepCost returns the memory for the step that restores e, which escapes its title.
func stepCost(e *store.Entry) int {
	const escapedBytes = len(`\u003c`) // the most that one byte takes in JSON
	return stepBytes + min(escapedBytes*len(e.Value), kv.MaxRecord)
}
