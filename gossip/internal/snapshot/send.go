package snapshot

import (
	"hearsay/gossip/progress"
	"hearsay/store"
)

// A Replica is what a snapshot is read from. Its methods are those of gossip.Replica.
type Replica interface {
	VersionVector() store.VersionVector
	Digest() ([]store.Bucket, error)
	Scan(start, end store.Key, limit int) ([]*store.Entry, error)
}

// A Cursor is where a snapshot goes on that a peer takes from this node. It is only a place in the
// order of keys, so a slow peer costs nothing.
type Cursor struct {
	number uint64
	next   store.Key
	open   bool
}

// Start begins the snapshot that r asks for, unless it is under way.
func (c *Cursor) Start(r *Request) {
	if c.number != r.Number {
		*c = Cursor{number: r.Number, next: r.From, open: true}
	}
}

// IsOpen reports whether there are more pages.
func (c *Cursor) IsOpen() bool { return c.open }

// Next reads the next page, of at most so many entries and bytes; a single entry may be larger.
func (c *Cursor) Next(r Replica, facts progress.Facts, maxEntries, maxBytes int) (*Page, error) {
	p := &Page{Number: c.number, From: c.next, Facts: facts}
	if c.next == (store.Key{}) {
		p.Vector = r.VersionVector().Clone()
		digest, err := r.Digest()
		if err != nil {
			return nil, err
		}
		for i := range digest {
			p.Total += digest[i].Count
		}
	}
	if err := p.fill(r, maxEntries, maxBytes); err != nil {
		return nil, err
	}
	c.next, c.open = p.Next, p.Next != store.Key{}
	return p, nil
}

// scanStep is how many entries are read at a time. They are in memory together, and the first one
// may fill a page.
const scanStep = 32

func (p *Page) fill(r Replica, maxEntries, maxBytes int) error {
	bytes, read := 0, 0
	for p.Next = p.From; ; {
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
