package gossip

import "hearsay/store"

// KnowsClock reports whether the engine treats the clock of the peer id as known, and whether the
// table of clocks really has a reading of it. Both are false if id is not connected.
func (e *Engine) KnowsClock(id store.NodeID) (known, inTable bool) {
	p := e.peers.Get(id)
	return p != nil && e.clocks.Knows(p), e.clocks.table.Has(id)
}
