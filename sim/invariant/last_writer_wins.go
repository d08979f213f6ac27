package invariant

import (
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// LastWriterWins (C5): a write wins over every version that its node had shown, and its timestamp
// never changes.

// checkWins checks that an acknowledged write wins over the version that its node showed when the
// request arrived.
func (c *checker) checkWins(m sim.Machine, w *sim.ClientWrite, r node.Reply) {
	if !w.Retry && r.Version.Compare(w.Shown) <= 0 {
		c.violatedMissing(sim.LastWriterWins, m, &sim.MissingWrite{Machine: m.Index(), Key: w.Key, Version: r.Version, Found: w.Shown, Session: sim.NoSession}, "acknowledges a write to %v as %v, which loses to the node's existing version %v", w.Key, r.Version, w.Shown)
	}
}

// checkRequested checks that version v, which m has made durable, belongs to a client's request. If
// a node reissued an old write under a new version, it would win over the writes that had replaced
// it.
func (c *checker) checkRequested(m sim.Machine, key store.Key, v store.Version) bool {
	requested := c.writes[v] != nil
	if !requested {
		c.violated(sim.LastWriterWins, m, "writes %v of %v, which no client requested", v, key)
	}
	return requested
}
