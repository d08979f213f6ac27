package node

import (
	"fmt"

	"hearsay/clock"
	"hearsay/store"
)

// Trimmed implements gossip.Replica.
func (r replica) Trimmed() store.VersionVector { return r.n.trimmed }

// Trim implements gossip.Replica.
func (r replica) Trim(origin store.Origin, seq uint64) error {
	r.n.trimmed.Set(origin, seq)
	if err := r.n.openBatch().Trim(origin, seq); err != nil {
		return fmt.Errorf("trim log of %v: %w", origin, err)
	}
	return nil
}

// RemoveOrigin implements gossip.Replica.
func (r replica) RemoveOrigin(origin store.Origin) error {
	r.n.vector.Reset(origin, 0)
	r.n.viewVector = nil
	r.n.trimmed.Reset(origin, 0)
	if err := r.n.openBatch().RemoveOrigin(origin); err != nil {
		return fmt.Errorf("remove %v: %w", origin, err)
	}
	return nil
}

// Collect implements gossip.Replica. It removes tombstones and expired entries at or below stable.
func (r replica) Collect(stable clock.Timestamp, limit int) (more bool, err error) {
	removed, more, err := r.n.openBatch().Collect(stable, limit)
	if err != nil {
		return false, fmt.Errorf("collect: %w", err)
	}
	for _, e := range removed {
		if err := r.n.releaseUpload(e); err != nil {
			return false, fmt.Errorf("collect: %w", err)
		}
	}
	if len(removed) > 0 {
		r.n.observe(EntriesCollected{Entries: removed})
	}
	return more, nil
}
