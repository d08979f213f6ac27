// Package snapshot moves all that one node holds to another one, for which logs reach too little
// back. The sender reads the keys in order, page by page, while it goes on. The snapshot covers the
// sender's version vector from before the first page: a write that replaced something since is on a
// later page, or in the logs past that vector.
package snapshot

import (
	"hearsay/gossip/progress"
	"hearsay/store"
)

// A Request asks for a snapshot, or for more of it.
type Request struct {
	// Number is the receiver's for the snapshot. With a new number the sender begins at From. With
	// the old one it gets only the credit: two pages of one number never begin at the same key,
	// because the older one would lack what the version vector covers.
	Number uint64
	From   store.Key // zero is the first key
	Credit int       // bytes, as in a gossip.Pull
}

// A Page is what its sender holds of a range of keys.
type Page struct {
	Number uint64 // of the Request
	// Entries are all that the sender holds from key From on and before Next, in key order, but for
	// what it may collect. The zero Next is after all keys.
	From, Next store.Key
	Entries    []*store.Entry
	// Vector and Total are in the page that begins at the first key: the sender's version vector
	// before it read anything, and about how many entries it holds.
	Vector store.VersionVector
	Total  uint64
	Facts  progress.Facts // when it read the page
}

// GossipMessage implements gossip.Message.
func (*Request) GossipMessage() {}

// GossipMessage implements gossip.Message.
func (*Page) GossipMessage() {}

// These are about what a page and each of its dots take in a message.
const (
	pageOverhead = 12
	dotOverhead  = 40
)

// Size returns the bytes that p counts for against a credit.
func (p *Page) Size() int {
	n := pageOverhead + len(p.Vector)*dotOverhead
	for _, e := range p.Entries {
		n += e.Size()
	}
	return n
}
