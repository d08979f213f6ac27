package memstore

import (
	"maps"
	"slices"

	"hearsay/store"
)

// A digest stores the buckets of a replica. It begins as a map of the buckets that are in use,
// because a simulation may have a thousand replicas with only a few keys each. It becomes a slice
// once that is no larger, or when all buckets are read. The zero value is an empty digest.
type digest struct {
	sparse map[int]store.Bucket // nil once dense is set
	dense  []store.Bucket
}

// maxSparse is the number of buckets beyond which the map saves little memory.
const maxSparse = store.Buckets / 4

func (d *digest) get(i int) store.Bucket {
	if d.dense != nil {
		return d.dense[i]
	}
	return d.sparse[i]
}

func (d *digest) set(i int, b store.Bucket) {
	switch {
	case d.dense != nil || len(d.sparse) >= maxSparse:
		d.all()[i] = b
	case d.sparse == nil:
		d.sparse = map[int]store.Bucket{i: b}
	default:
		d.sparse[i] = b
	}
}

// all returns all buckets. Later calls of set modify the result.
func (d *digest) all() []store.Bucket {
	if d.dense == nil {
		d.dense = make([]store.Bucket, store.Buckets)
		for _, i := range slices.Sorted(maps.Keys(d.sparse)) {
			d.dense[i] = d.sparse[i]
		}
		d.sparse = nil
	}
	return d.dense
}

func (d *digest) clone() digest {
	return digest{sparse: maps.Clone(d.sparse), dense: slices.Clone(d.dense)}
}
