package gossip

import (
	"maps"
	"time"

	"hearsay/store"
)

// importRounds is the number of status rounds for which a node waits after another node of its region has
// announced that it is fetching the same writes.
const importRounds = 4

// imports keeps the nodes of a region from fetching the same writes over a slow link. A node that is
// receiving a backlog from another region says so in each round, and the others wait for it.
type imports struct {
	cfg    *Config
	out    *outbox
	peers  *peerSet
	routes *routes

	byOthers map[store.Origin]importer // at most Config.MaxOrigins
}

// An importer is a node of this region that is receiving the writes of an origin.
type importer struct {
	id      store.NodeID
	through uint64        // the last row that it expects
	until   time.Duration // the Reading.Mono at which its announcement expires
}

// Announce tells the region which writes this node is receiving. It is called once per round.
func (im *imports) Announce(now time.Duration, writes store.VersionVector) {
	maps.DeleteFunc(im.byOthers, func(_ store.Origin, other importer) bool { return now >= other.until })
	if len(writes) == 0 {
		return
	}
	m := &Importing{Writes: writes}
	for _, p := range im.peers.Local() {
		im.out.Send(p.ID, m)
	}
}

// Receive records which writes p is fetching from other regions. If several nodes fetch the same origin,
// it remembers the one that will continue; see Precedes.
func (im *imports) Receive(now time.Duration, p *peer, m *Importing) {
	if p.far {
		return
	}
	for _, dot := range m.Writes {
		old, known := im.byOthers[dot.Origin]
		if known && im.Precedes(old.id, p.ID, dot.Origin) {
			continue
		}
		if known || len(im.byOthers) < im.cfg.MaxOrigins {
			im.byOthers[dot.Origin] = importer{id: p.ID, through: dot.Seq, until: now + importRounds*im.cfg.StatusInterval}
		}
	}
}

// Precedes reports whether node a rather than node b should import origin. The relay comes first, and then
// the lower ID.
func (im *imports) Precedes(a, b store.NodeID, origin store.Origin) bool {
	relay := im.routes.RelayOf(origin.Node)
	return b != relay && (a == relay || a < b)
}

// Importer returns another node of this region that is receiving the writes of origin up to seq or
// beyond, or the empty ID.
func (im *imports) Importer(origin store.Origin, seq uint64) store.NodeID {
	if other := im.byOthers[origin]; other.through >= seq {
		return other.id
	}
	return ""
}
