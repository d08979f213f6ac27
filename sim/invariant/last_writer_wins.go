package invariant

import (
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// LastWriterWins (C5): a write wins over all that its node had shown, and keeps its timestamp.

// checkWins checks that an acknowledged write wins over what its node showed when it was asked.
func (c *checker) checkWins(m sim.Machine, w *sim.ClientWrite, r node.Reply) {
	if !w.Retry && r.Version.Compare(w.Shown) <= 0 {
		c.violatedMissing(sim.LastWriterWins, m, &sim.MissingWrite{Machine: m.Index(), Key: w.Key, Version: r.Version, Found: w.Shown, Session: sim.NoSession}, "acknowledges a write to %v as %v, which loses to %v that the node had before", w.Key, r.Version, w.Shown)
	}
}

// checkRequested checks that a client asked for v, which m has made durable. An old write under a
// new version would win over what had replaced it.
func (c *checker) checkRequested(m sim.Machine, key store.Key, v store.Version) bool {
	requested := c.writes[v] != nil
	if !requested {
		c.violated(sim.LastWriterWins, m, "writes %v of %v, which no client asked for", v, key)
	}
	return requested
}
