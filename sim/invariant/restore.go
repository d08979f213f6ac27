package invariant

import (
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// A restore must keep LastWriterWins and NoResurrection, although its writes get new timestamps.

// protects reports whether a restored write must not replace v. Stable is the stable timestamp when it
// was accepted. Only the cluster of the backup can know of a deletion that has been collected.
func protects(cond *node.Condition, v store.Version, stable clock.Timestamp) bool {
	later := v.Compare(cond.Version) >= 0
	if v.Timestamp.Compare(stable) <= 0 {
		return later && !cond.Foreign
	}
	return later || v.Timestamp.Compare(cond.Began) > 0
}

// checkRestored checks that m, which covers that vector, has no later write than the one that w restores.
func (c *checker) checkRestored(m sim.Machine, w *sim.ClientWrite, covered store.VersionVector) {
	h, stable := c.keyHistory(w.Key), c.timeline.stable
	c.restoredAt[w.Version] = stable
	check := func(v store.Version) {
		if !protects(w.Condition, v, stable) {
			return
		}
		promise := sim.LastWriterWins
		if shows(m, w.Key) == nil {
			promise = sim.NoResurrection
		}
		c.violated(promise, m, "restores %v of %v from a backup, although it had received %v", w.Condition.Version, w.Key, v)
	}
	for _, v := range h.versions {
		if !c.isDiscarded(v) && c.covers(covered, c.state[m.Index()].stable, v.Origin, v.seq) {
			check(v.Version)
		}
	}
	for _, own := range c.clients.writes { // those of the open step are not in the history yet
		if own.Version.Origin == w.Version.Origin && own.Key == uint32(h.number) {
			check(own.Version)
		}
	}
}

// RestoreEnded checks that the restore has waited for all writes in flight, and lists each that lost to it.
func (c *checker) RestoreEnded(m sim.Machine, written []*sim.ClientWrite, lost []store.Key) {
	for _, w := range written {
		if m.ReadView().Resolved.Compare(w.Version.Timestamp) < 0 {
			c.violated(sim.LostUpdatesReported, m, "ends a restore while writes before %v of %v may be in flight", w.Version, w.Key)
		}
		if versionOf(shows(m, w.Key)) != w.Version || slices.Contains(lost, w.Key) {
			continue
		}
		for _, v := range c.keyHistory(w.Key).versions {
			if v.Compare(w.Version) < 0 && protects(w.Condition, v.Version, c.restoredAt[w.Version]) && !c.isDiscarded(v) && c.coveredBy(m, v.Origin, v.seq) {
				c.violated(sim.LostUpdatesReported, m, "ends a restore without listing %v, whose write %v lost to it", w.Key, v.Version)
			}
		}
	}
}
