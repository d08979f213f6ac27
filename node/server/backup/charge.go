package backup

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"

	"hearsay/node/bounded"
	"hearsay/node/internal/budget"
	"hearsay/node/kv"
	"hearsay/store"
)

// A restore streams its keys, but holds the header of the backup, and the namespaces
// of both the backup and the cluster. These are their sizes in memory.
const (
	originBytes  = 112 // an element of the header's version vector, while that slice grows
	catalogBytes = 640 // a namespace in a catalog, without its title
	stepBytes    = 896 // the step for a namespace of the backup, without its title
)

func charge(ctx context.Context, bytes int) error {
	if err := budget.Charge(ctx, int64(bytes)); err != nil {
		return fmt.Errorf("the restore does not fit into memory, so use an idle node or raise its memory limit: %w", err)
	}
	return nil
}

// chargeHeader charges for the header at the start of in, where two bytes can be an origin.
func chargeHeader(ctx context.Context, in *bufio.Reader) error {
	start, _ := in.Peek(len(magic) + prefixBytes)
	if len(start) < len(magic)+prefixBytes || string(start[:len(magic)]) != magic {
		return nil // NewReader says what is wrong
	}
	length := binary.BigEndian.Uint32(start[len(magic)+1:])
	return charge(ctx, originBytes*int(min(length/2, bounded.MaxElements)))
}

// catalogCost returns the memory for e in a catalog, where its title is parsed twice.
func catalogCost(e *store.Entry) int { return catalogBytes + 4*len(e.Value) }

// stepCost returns the memory for the step that restores e, which escapes its title.
func stepCost(e *store.Entry) int { return stepBytes + min(6*len(e.Value), kv.MaxRecord) }
