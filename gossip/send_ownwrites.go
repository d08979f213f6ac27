package gossip

import "hearsay/store"

// ownWrites tracks the end of this node's own log.
type ownWrites struct {
	origin store.Origin
	last   uint64
	// awaitedByAll is the last write whose client is waiting until all members have it.
	awaitedByAll uint64
}

// AwaitAll records that a client is waiting until all members have write number seq.
func (w *ownWrites) AwaitAll(seq uint64) { w.awaitedByAll = max(w.awaitedByAll, seq) }

// AwaitedByAll returns the highest number that was passed to AwaitAll for the current origin.
func (w *ownWrites) AwaitedByAll() uint64 { return w.awaitedByAll }

// Origin returns the origin under which this node writes. It is zero before the first write.
func (w *ownWrites) Origin() store.Origin { return w.origin }

// Last returns the sequence number of the last write.
func (w *ownWrites) Last() uint64 { return w.last }

// Record records a write, and reports whether its origin differs from that of the previous write.
func (w *ownWrites) Record(origin store.Origin, seq uint64) (newOrigin bool) {
	newOrigin = origin != w.origin
	if newOrigin {
		*w = ownWrites{origin: origin}
	}
	w.last = seq
	return newOrigin
}
