package snapshot

import (
	"hearsay/gossip/progress"
	"hearsay/store"
)

// A Request asks for a snapshot, or for more of it.
type Request struct {
	// Number identifies the scan, and is chosen by the requester. A new number makes the donor
	// start a scan at From, while a known number only raises Limit. A donor forgets the number when
	// it reconnects, however, so a repeated request may start a second scan; see Pages.Accept.
	Number uint64
	From   store.Key // the zero key means the start of the key space
	// Limit is the total size in bytes at which the scan pauses. It bounds the pages that wait in
	// the requester's memory, like MAX_STREAM_DATA in QUIC (RFC 9000, section 4.1).
	Limit uint64
}

// A Page has the donor's entries in a range of keys.
type Page struct {
	Number uint64 // the Number of the Request
	// Entries has all of the donor's entries in [From, Next), in key order, except those that are
	// due for garbage collection. A zero Next means the end of the key space.
	From, Next store.Key
	Entries    []*store.Entry
	// Vector and Total are set only in the first page. Vector is the donor's version vector from
	// before the scan, and Total is its approximate number of entries.
	Vector store.VersionVector
	Total  uint64
	Facts  progress.Facts // the donor's view of the cluster when it read the page
}

// GossipMessage implements gossip.Message.
func (*Request) GossipMessage() {}

// GossipMessage implements gossip.Message.
func (*Page) GossipMessage() {}

// These are the approximate encoded sizes of a page's header and of a dot, in bytes.
const (
	pageOverhead = 12
	dotOverhead  = 40
)

// Size returns the approximate size of p in bytes, for flow control.
func (p *Page) Size() int {
	n := pageOverhead + len(p.Vector)*dotOverhead
	for _, e := range p.Entries {
		n += e.Size()
	}
	return n
}
