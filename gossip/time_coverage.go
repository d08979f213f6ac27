package gossip

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// coverage answers which writes this node has. The version vector alone does not say that, because
// garbage collection removes origins from it. coverage has no state of its own.
type coverage struct {
	replica  VectorReader
	progress timestamps
}

// timestamps gives read access to this node's resolved and stable timestamps.
type timestamps interface {
	Resolved() clock.Timestamp
	Stable() clock.Timestamp
}

// Vector returns the version vector. The caller must not modify it.
func (c *coverage) Vector() store.VersionVector { return c.replica.VersionVector() }

// Holds reports whether this node has the writes of origin up to seq, or writes that superseded
// them.
func (c *coverage) Holds(origin store.Origin, seq uint64) bool {
	return c.Vector().At(origin) >= seq || c.OriginRemoved(origin)
}

// HoldsAll reports whether this node has all writes up to each dot of vector.
func (c *coverage) HoldsAll(vector store.VersionVector) bool {
	return !slices.ContainsFunc(vector, func(dot store.Dot) bool { return !c.Holds(dot.Origin, dot.Seq) })
}

// Missing returns the dots of vector for which this node lacks some of the writes.
func (c *coverage) Missing(vector store.VersionVector) store.VersionVector {
	var missing store.VersionVector
	own := c.Vector()
	for i := range vector {
		dot := &vector[i]
		var known bool
		own, known = own.Seek(&dot.Origin)
		if (known && own[0].Seq < dot.Seq) || (!known && !c.OriginRemoved(dot.Origin)) {
			missing = append(missing, *dot)
		}
	}
	return missing
}

// OriginRemoved reports whether garbage collection has removed origin from the version vector.
func (c *coverage) OriginRemoved(origin store.Origin) bool {
	return beganBelow(origin, c.progress.Stable()) && c.Vector().At(origin) == 0
}

// BelowStable reports whether a write with timestamp t may have been garbage collected on this
// node.
func (c *coverage) BelowStable(t clock.Timestamp) bool {
	stable := c.progress.Stable()
	return !stable.IsZero() && t.Compare(stable) <= 0
}

// RowsBelowStable returns the position, counting from 1, of the last row of batch that is at or
// below the stable timestamp. It returns 0 if there is no such row.
func (c *coverage) RowsBelowStable(batch *LogBatch) int {
	n := len(batch.Rows)
	for n > 0 && !c.BelowStable(batch.Rows[n-1].Timestamp) {
		n--
	}
	return n
}

// removableOrigins returns the dots of vector whose origins can be dropped from version vectors.
// Such an origin has ended, and every node that has reached the given stable timestamp has all of
// its writes. All nodes in the same epoch get the same result.
func removableOrigins(epoch *membership.Epoch, vector store.VersionVector, stable clock.Timestamp) store.VersionVector {
	if stable.IsZero() {
		return nil
	}
	var removable store.VersionVector
	for i, dot := range vector {
		if isRemovable(epoch, vector, i, stable) {
			removable = append(removable, dot)
		}
	}
	return removable
}

// isRemovable reports whether the origin of vector[i] can be forgotten. There are two cases:
//
//   - Its node was removed, and all of its surviving writes are at or below the stable timestamp.
//   - Its node began a later origin at or below the stable timestamp. A node stops writing under an
//     origin before it begins the next one.
func isRemovable(epoch *membership.Epoch, vector store.VersionVector, i int, stable clock.Timestamp) bool {
	origin := vector[i].Origin
	if beganBelow(origin, stable) && epoch.IsCollectable(origin, stable) {
		return true
	}
	return i+1 < len(vector) && vector[i+1].Origin.Node == origin.Node && beganBelow(vector[i+1].Origin, stable)
}

// beganBelow reports whether origin began at or below stable. It is false if stable is unknown.
func beganBelow(origin store.Origin, stable clock.Timestamp) bool {
	return !stable.IsZero() && origin.Incarnation.Start.Compare(stable) <= 0
}
