package snapshot

import (
	"hearsay/gossip/progress"
	"hearsay/store"
)

// A Replica is the source of a snapshot. gossip.SnapshotSource describes its methods.
type Replica interface {
	VersionVector() store.VersionVector
	Digest() (*store.Digest, error)
	Scan(start, end store.Key, limit int) ([]*store.Entry, error)
}

// A Cursor is the donor's state for one snapshot. It is only a position in the key space and pins
// no data, so a slow receiver costs nothing.
type Cursor struct {
	number      uint64
	next        store.Key
	open        bool
	sent, limit uint64 // in bytes; see Request.Limit
}

// Start starts the scan that r requests, unless it is already in progress.
func (c *Cursor) Start(r *Request) {
	if c.number != r.Number {
		*c = Cursor{number: r.Number, next: r.From, open: true}
	}
	c.limit = max(c.limit, r.Limit)
}

// Stop ends the scan with the given number, if it is in progress.
func (c *Cursor) Stop(number uint64) { c.open = c.open && c.number != number }

// HasNext reports whether there is another page, and the receiver has room for it.
func (c *Cursor) HasNext() bool { return c.open && c.sent < c.limit }

// Next reads the next page, with at most maxEntries entries and maxBytes bytes. A single entry may
// exceed maxBytes.
func (c *Cursor) Next(r Replica, facts progress.Facts, maxEntries, maxBytes int) (*Page, error) {
	p := &Page{Number: c.number, From: c.next, Facts: facts}
	if c.next == (store.Key{}) {
		p.Vector = r.VersionVector().Clone()
		digest, err := r.Digest()
		if err != nil {
			return nil, err
		}
		p.Total = digest.Entries()
	}
	if err := p.fill(r, maxEntries, maxBytes); err != nil {
		return nil, err
	}
	c.next = p.Next
	c.open = p.Next != store.Key{}
	c.sent += uint64(p.Size())
	return p, nil
}

// scanStep is how many entries are read at a time. It is small because they are all in memory at
// once, and the first one may already fill the page.
const scanStep = 32

// fill reads entries from p.From onwards until the page is full, and sets p.Next to the first key
// that it left out.
func (p *Page) fill(r Replica, maxEntries, maxBytes int) error {
	var bytes, read int
	p.Next = p.From
	for {
		entries, err := r.Scan(p.Next, store.Key{}, scanStep)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if read > 0 && (read == maxEntries || bytes+e.Size() > maxBytes) {
				p.Next = e.Key
				return nil
			}
			read++
			bytes += e.Size()
			if !e.CanCollect(p.Facts.Stable) {
				p.Entries = append(p.Entries, e)
			}
		}
		if len(entries) < scanStep {
			p.Next = store.Key{}
			return nil
		}
		p.Next = keyAfter(entries[scanStep-1].Key)
	}
}

// keyAfter returns the first key after k.
func keyAfter(k store.Key) store.Key { return store.Key{Namespace: k.Namespace, Name: k.Name + "\x00"} }
