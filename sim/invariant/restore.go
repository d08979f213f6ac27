package invariant

import (
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// A restore from a backup must satisfy LastWriterWins and NoResurrection, even though its writes
// get new timestamps.

// protects reports whether a restored write with the given condition must leave version v in place.
// The argument stable is the stable timestamp when the restored write was accepted. Versions at or
// below it may have been garbage collected, so they are protected only if the backup comes from the
// same cluster.
func (c *checker) protects(cond *node.Condition, v store.Version, stable clock.Timestamp) bool {
	if _, restored := c.restoredAt[v]; restored {
		return false
	}
	later := v.Compare(cond.Version) >= 0
	if v.Timestamp.Compare(stable) <= 0 {
		return later && !cond.Foreign
	}
	return later || v.Timestamp.Compare(cond.Began) > 0
}

// checkRestored checks that the restored write w does not replace a version that m had received and
// that the restore must leave in place (see protects). The argument covered is the version vector
// of m.
func (c *checker) checkRestored(m sim.Machine, w *sim.ClientWrite, covered store.VersionVector) {
	h, stable := c.keyHistory(w.Key), c.timeline.stable
	c.restoredAt[w.Version] = stable
	check := func(v store.Version) {
		if w.Delete && shows(m, w.Key) == nil || !c.protects(w.Condition, v, stable) {
			return
		}
		guarantee := sim.LastWriterWins
		if shows(m, w.Key) == nil {
			guarantee = sim.NoResurrection
		}
		c.violated(guarantee, m, "restores %v of %v from a backup, although it had received %v", w.Condition.Version, w.Key, v)
	}
	for _, v := range h.versions {
		if !c.isDiscarded(v) && c.covers(covered, c.state[m.Index()].stable, v.Origin, v.seq) {
			check(v.Version)
		}
	}
	for _, own := range c.clients.writes { // writes of the current step are not in h.versions yet
		if own.Version.Origin == w.Version.Origin && own.Key == uint32(h.number) {
			check(own.Version)
		}
	}
}

// RestoreEnded checks that a restore waited until all concurrent writes of other nodes had arrived,
// and that lost lists every key on which the restore overwrote such a write.
func (c *checker) RestoreEnded(m sim.Machine, written []*sim.ClientWrite, lost []store.Key) {
	for _, w := range written {
		if m.ReadView().Resolved.Compare(w.Version.Timestamp) < 0 {
			c.violated(sim.LostUpdatesReported, m, "ends a restore while writes before %v of %v may be in flight", w.Version, w.Key)
		}
		if versionOf(shows(m, w.Key)) != w.Version || slices.Contains(lost, w.Key) {
			continue
		}
		for _, v := range c.keyHistory(w.Key).versions {
			if v.Compare(w.Version) < 0 && !w.Delete && c.protects(w.Condition, v.Version, c.restoredAt[w.Version]) && !c.isDiscarded(v) && c.coveredBy(m, v.Origin, v.seq) {
				c.violated(sim.LostUpdatesReported, m, "ends a restore without listing %v, whose write %v lost to it", w.Key, v.Version)
			}
		}
	}
}
