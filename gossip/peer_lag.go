package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A PeerLag compares this node's writes with those of a connected peer.
type PeerLag struct {
	Peer store.NodeID
	// Known reports whether the other fields are set. Computing them requires the peer's whole
	// version vector, and a node knows that only for the few peers that send it regular statuses.
	Known bool
	// MissingHere counts the writes that the peer has and this node lacks, and MissingThere the
	// reverse.
	MissingHere, MissingThere uint64
	// Resolved is a timestamp up to which the peer is known to have all writes, and AckedThrough is
	// the same for those that were acknowledged at level `region`. Each is zero if unknown.
	Resolved, AckedThrough clock.Timestamp
}

// peerLags compares this node's writes with those of each connected peer, in the order of their
// IDs.
func peerLags(now time.Duration, peers []*peer, coverage *coverage) []PeerLag {
	lags := make([]PeerLag, len(peers))
	own := coverage.Vector()
	for i, p := range peers {
		lag := &lags[i]
		lag.Peer = p.ID
		if p.holdings == nil || now >= p.holdings.knownUntil {
			continue
		}
		lag.Known = true
		lag.Resolved = p.holdings.resolved
		lag.AckedThrough = p.holdings.ackedThrough
		for _, dot := range coverage.Missing(p.Vector()) {
			lag.MissingHere += dot.Seq - own.At(dot.Origin)
		}
		for _, dot := range own {
			if !p.Holds(dot.Origin, dot.Seq) {
				lag.MissingThere += dot.Seq - p.Vector().At(dot.Origin)
			}
		}
	}
	return lags
}
