package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A PeerLag compares this node with a peer to which it has a stream.
type PeerLag struct {
	Peer store.NodeID
	// Known reports whether the other fields are set. They need the peer's whole version vector,
	// which a node learns only from the peers that send it regular statuses; see chooseNeighbors.
	Known bool
	// MissingHere counts the writes that the peer has and this node lacks, and MissingThere the
	// reverse.
	MissingHere, MissingThere uint64
	// AckedThrough is the peer's Engine.AckedThrough, or an earlier timestamp. It is zero if unknown.
	AckedThrough clock.Timestamp
}

// maxLagAge is how long a peer's version vector counts as known after a status has confirmed it.
const maxLagAge = 10 * time.Second

// PeerLags returns the lag of each peer, sorted by id. The caller owns the result.
func (e *Engine) PeerLags() []PeerLag {
	lags := make([]PeerLag, len(e.peers.all))
	own := e.replica.VersionVector()
	for i, p := range e.peers.all {
		lag := &lags[i]
		lag.Peer = p.ID
		if e.now.Mono >= p.held.knownUntil {
			continue
		}
		lag.Known, lag.AckedThrough = true, p.held.ackedThrough
		for _, d := range e.missingFrom(p.held.vector) {
			lag.MissingHere += d.Seq - own.At(d.Origin)
		}
		for _, d := range own {
			if !p.holds(d.Origin, d.Seq) {
				lag.MissingThere += d.Seq - p.held.vector.At(d.Origin)
			}
		}
	}
	return lags
}
