package invariant

import (
	"time"

	"hearsay/sim"
	"hearsay/store"
)

// A discarded write replaces what its node showed, and nothing that came later in true time
// (LastWriterWins, NoResurrection).
//
// The checks go by the order in which the simulator saw nodes accept writes, and by what their
// disks held then. They use neither timestamps nor causal contexts to tell which write is later.

// An acceptance is what the simulator saw when a node gave a write its version.
type acceptance struct {
	order    int // counts all accepted writes
	at       time.Duration
	machine  int
	replaced store.Version // what the machine had for the key
}

// cameLater reports whether the content of v was written after the discarded write of s, in true
// time. The content of an invented backup has no true time.
func (h *restoreHistory) cameLater(v store.Version, s *sim.Source) bool {
	return h.acceptances[h.written(v)].order > h.acceptances[s.Version].order
}

// hadReplaced reports whether the discarded write of key with version w replaced the content of v
// on its node, either itself or through other discarded writes.
func (c *checker) hadReplaced(key store.Key, w, v store.Version) bool {
	h := &c.restores
	for {
		w = h.acceptances[w].replaced
		if id := c.keyHistory(key).id(w); id.seq == 0 || !c.isDiscarded(id) {
			return v.Compare(w) <= 0
		}
		if h.written(v) == w {
			return true
		}
	}
}

// mayHaveForgottenSince reports whether the cluster may have garbage collected a deletion that
// followed the discarded write of s. It must not do so within GCMinAge of the writer's removal.
func (c *checker) mayHaveForgottenSince(s *sim.Source) bool {
	removed, listed := c.epoch.WasRemoved(s.Version.Origin.Node)
	latestClock := max(c.cluster.Now(), c.latestWall) + c.cfg.MaxSkew
	return !listed || latestClock-stampTime(removed.MaxTimestamp.Wall) >= c.cfg.GCMinAge
}
