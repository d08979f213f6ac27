package invariant

import (
	"hearsay/sim"
	"hearsay/store"
)

// DeterministicMerge: the winning entry does not depend on the order in which entries arrive, so
// replicas that have the same writes are equal.

// maxRecent is the number of entries of each key that checkMergeOrder keeps.
const maxRecent = 4

// checkMergeOrder checks that merging a new entry with the last few entries of its key gives the
// same winner in either order.
func (c *checker) checkMergeOrder(m sim.Machine, h *keyHistory, e *store.Entry) {
	for _, x := range h.recent {
		if e.Supersedes(x) == x.Supersedes(e) {
			c.violated(sim.DeterministicMerge, m, "neither or both of %s and %s supersede the other", c.describe(e), c.describe(x))
		}
		for _, y := range h.recent {
			if a, b := winner(e, x, y), winner(y, x, e); a != b {
				c.violated(sim.DeterministicMerge, m, "either %s or %s wins, depending on the order of merging",
					c.describe(a), c.describe(b))
			}
		}
	}
	if len(h.recent) == maxRecent {
		h.recent = append(h.recent[:0], h.recent[1:]...)
	}
	h.recent = append(h.recent, e)
}

func winner(entries ...*store.Entry) *store.Entry {
	var best *store.Entry
	for _, e := range entries {
		if e.Supersedes(best) {
			best = e
		}
	}
	return best
}

// checkBuckets compares the hashes of the buckets of keys between machines that have equal stable
// timestamps. A bucket must be equal on two machines if both have resolved the timestamps of all
// entries in it. Entries that may be garbage collected are ignored, because one machine may already
// have collected them.
func (c *checker) checkBuckets() {
	var last sim.Machine
	var lastDigest *store.Digest
	for _, m := range c.intact(c.cluster.Machines()) {
		if m.Node() == nil || m.ReadView() == nil || m.ReadView().NeedsSnapshot {
			continue
		}
		digest := sim.Must(m.Disk().Digest())
		if last != nil && last.ReadView().Stable == m.ReadView().Stable {
			c.compareBuckets(last, m, lastDigest, digest)
		}
		last, lastDigest = m, digest
	}
}

func (c *checker) compareBuckets(a, b sim.Machine, digestA, digestB *store.Digest) {
	through := a.ReadView().Resolved
	if other := b.ReadView().Resolved; other.Compare(through) < 0 {
		through = other
	}
	next := func(i int) int { return min(digestA.Next(i), digestB.Next(i)) }
	for i := next(0); i < store.Buckets; i = next(i + 1) {
		x, y := digestA.At(i), digestB.At(i)
		if x.Equal(y) {
			continue
		}
		if x.Newest.Compare(through) > 0 || y.Newest.Compare(through) > 0 {
			continue
		}
		hashA, okA := c.uncollected(a, i, x)
		hashB, okB := c.uncollected(b, i, y)
		if okA && okB && !hashA.Equal(hashB) {
			c.violated(sim.DeterministicMerge, a, "has digest %+v for bucket %d, but %s has %+v, although both have resolved %v",
				hashA, i, b.ID(), hashB, through)
		}
	}
	c.stats.BucketChecks++
}

// uncollected returns the hash that bucket i on m would have without the entries that may be
// garbage collected. The argument all is the hash with those entries. It returns false if the
// bucket contains a discarded write, which means that m was removed and does not know it yet.
func (c *checker) uncollected(m sim.Machine, i int, all store.Bucket) (store.Bucket, bool) {
	for _, e := range sim.Must(m.Disk().Bucket(i)) {
		if c.isDiscarded(idOf(e)) {
			return all, false
		}
		if c.isCollectable(e.Version, m.ReadView().Stable) {
			all.Replace(e, nil)
		}
	}
	return all, true
}
