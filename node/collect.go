package node

import (
	"hearsay/clock"
	"hearsay/store"
)

// Trimmed implements gossip.Replica.
func (r replica) Trimmed() store.VersionVector { return r.n.trimmed }

// Trim implements gossip.Replica.
func (r replica) Trim(origin store.Origin, seq uint64) {
	r.n.trimmed.Set(origin, seq)
	if err := r.n.openBatch().Trim(origin, seq); err != nil {
		r.n.failf("trim log of %v: %w", origin, err)
	}
}

// RemoveOrigin implements gossip.Replica.
func (r replica) RemoveOrigin(origin store.Origin) {
	r.n.vector.Reset(origin, 0)
	r.n.viewVector = nil
	r.n.trimmed.Reset(origin, 0)
	if err := r.n.openBatch().RemoveOrigin(origin); err != nil {
		r.n.failf("remove %v: %w", origin, err)
	}
}

// Collect implements gossip.Replica. It removes tombstones and expired entries at or below stable.
func (r replica) Collect(stable clock.Timestamp, limit int) (more bool) {
	removed, more, err := r.n.openBatch().Collect(stable, limit)
	if err != nil {
		r.n.failf("collect: %w", err)
		return false
	}
	for _, e := range removed {
		r.n.releaseUpload(e)
	}
	if len(removed) > 0 {
		r.n.observe(EntriesCollected{Entries: removed})
	}
	return more
}
