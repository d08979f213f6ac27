package node

import (
	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// An Arrival is an entry that came from a peer and won its key.
type Arrival struct {
	Key       store.Key
	Version   store.Version
	Tombstone bool
	// Wall is this machine's clock then, in nanoseconds since the Unix epoch.
	Wall int64
	Via  gossip.Via
}

func (n *Node) arrived(now clock.Reading, e *store.Entry, via gossip.Via) {
	if n.cfg.Arrived != nil {
		n.cfg.Arrived(Arrival{Key: e.Key, Version: e.Version, Tombstone: e.Tombstone, Wall: now.Wall, Via: via})
	}
}
