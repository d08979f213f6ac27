package snapshot

import (
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// Pages puts the pages of an incoming snapshot in order. They may arrive out of order, and from
// several donors in succession.
type Pages struct {
	number   uint64
	next     store.Key // the first key of the next expected page
	complete bool      // the last page has arrived

	received uint64 // the size of the pages that were accepted under number
	limit    uint64 // the Limit of the last request
	starts   int    // the requests under number that were made before the first page had arrived

	// These fields come from the first page. Another donor can continue the snapshot only if it has
	// all writes up to vector.
	begun    bool
	vector   store.VersionVector
	resolved clock.Timestamp
	total    uint64

	stable clock.Timestamp // the highest stable timestamp of any page
	queue  []*Page         // accepted pages that are not merged yet, bounded by Request.Limit
	queued int             // their size in bytes
	early  []*Page         // pages that arrived before their predecessors
}

// Begun reports whether the first page has arrived.
func (p *Pages) Begun() bool { return p.begun }

// Complete reports whether the last page has arrived.
func (p *Pages) Complete() bool { return p.complete }

// Vector returns the donor's version vector from the start of the scan. The snapshot includes all
// writes up to it. It is nil before the first page has arrived.
func (p *Pages) Vector() store.VersionVector { return p.vector }

// Resolved returns the resolved timestamp of the first donor.
func (p *Pages) Resolved() clock.Timestamp { return p.resolved }

// Stable returns the highest stable timestamp of any donor. Tombstones at or below it may be
// missing from the pages.
func (p *Pages) Stable() clock.Timestamp { return p.stable }

// Total returns the approximate number of entries in the snapshot, or 0 if it is unknown.
func (p *Pages) Total() uint64 { return p.total }

// HasEarly reports whether a page has arrived before its predecessor.
func (p *Pages) HasEarly() bool { return len(p.early) > 0 }

// Restart forgets all pages.
func (p *Pages) Restart() { *p = Pages{number: p.number + 1} }

// Renew changes the number of future requests, which makes the donor start again at the next
// expected page.
func (p *Pages) Renew(number uint64) {
	p.number = number
	p.early = nil
	p.received = 0
	p.limit = 0
	p.starts = 0
}

// Number returns the number of the current request.
func (p *Pages) Number() uint64 { return p.number }

// Request returns a request for the pages from the next expected one. It lets the donor get ahead
// of the merged pages by buffer bytes.
func (p *Pages) Request(buffer int) *Request {
	if !p.begun {
		p.starts++
	}
	p.limit = p.limitFor(buffer)
	return &Request{Number: p.number, From: p.next, Limit: p.limit}
}

// NeedsRequest reports whether an eighth of the buffer has become free since the last request.
func (p *Pages) NeedsRequest(buffer int) bool {
	return !p.complete && p.limitFor(buffer) > p.limit+uint64(buffer/8)
}

func (p *Pages) limitFor(buffer int) uint64 { return p.received + uint64(max(buffer-p.queued, 0)) }

// IsDue reports whether page is the next expected page. If it has arrived too early, it is kept for
// NextEarly.
func (p *Pages) IsDue(page *Page) bool {
	if page.Number != p.number || p.complete || page.From.Compare(p.next) < 0 {
		return false // a duplicate, or a response to an old request
	}
	if page.From == p.next {
		return true
	}
	if !slices.ContainsFunc(p.early, func(had *Page) bool { return had.From == page.From }) {
		p.early = append(p.early, page)
	}
	return false
}

// NextEarly removes and returns the next expected page if it has arrived early. Otherwise it
// returns nil.
func (p *Pages) NextEarly() *Page {
	i := slices.IndexFunc(p.early, func(page *Page) bool { return page.From == p.next })
	if i < 0 {
		return nil
	}
	page := p.early[i]
	p.early = slices.Delete(p.early, i, i+1)
	return page
}

// Accept queues the next expected page. It reports false if the snapshot must restart, because the
// donor has collected tombstones that are newer than the first page's resolved timestamp. The
// receiver could otherwise miss those deletions.
func (p *Pages) Accept(page *Page) bool {
	if !p.begun {
		p.begun = true
		p.vector = page.Vector
		p.resolved = page.Facts.Resolved
		p.total = page.Total
	}
	p.stable = clock.Later(p.stable, page.Facts.Stable)
	if p.stable.Compare(p.resolved) > 0 {
		return false
	}
	p.queue = append(p.queue, page)
	p.queued += page.Size()
	p.received += uint64(page.Size())
	p.next = page.Next
	p.complete = page.Next == store.Key{}
	if p.starts > 1 {
		// Each of those requests may have started a scan, and the pages of an earlier one need not
		// cover this vector.
		p.Renew(p.number + 1)
	}
	return true
}

// First returns the first page that is not merged yet, or nil if there is none.
func (p *Pages) First() *Page {
	if len(p.queue) == 0 {
		return nil
	}
	return p.queue[0]
}

// Merged removes the first page from the queue.
func (p *Pages) Merged() {
	p.queued -= p.queue[0].Size()
	p.queue = slices.Delete(p.queue, 0, 1)
}

// Rewind drops the queue. Its pages have to be requested again.
func (p *Pages) Rewind() {
	p.next = p.queue[0].From
	p.complete = false
	p.queue = nil
	p.queued = 0
}
