package snapshot

import (
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// Pages are those of a snapshot that a node receives. They may come out of order, and from one
// sender after the other.
type Pages struct {
	number   uint64
	next     store.Key // where the page to come begins
	complete bool      // the last one has come

	// These are of the first sender, from before its first page. A later sender has to cover them
	// too.
	begun    bool
	vector   store.VersionVector
	resolved clock.Timestamp
	total    uint64

	stable clock.Timestamp // the greatest of any page
	queue  []*Page         // in order, not merged yet; credit bounds them
	early  []*Page         // another page precedes them
}

// Begun reports whether the first page has come.
func (p *Pages) Begun() bool { return p.begun }

// Complete reports whether the last page has come.
func (p *Pages) Complete() bool { return p.complete }

// Vector returns the version vector that the snapshot covers, nil before it has begun.
func (p *Pages) Vector() store.VersionVector { return p.vector }

// Resolved returns the resolved timestamp of the first sender.
func (p *Pages) Resolved() clock.Timestamp { return p.resolved }

// Stable returns the greatest stable timestamp of any sender. What is at or below it may be
// collected.
func (p *Pages) Stable() clock.Timestamp { return p.stable }

// Total returns about how many entries the snapshot has, 0 if that is unknown.
func (p *Pages) Total() uint64 { return p.total }

// HasEarly reports whether a page came and one before it did not.
func (p *Pages) HasEarly() bool { return len(p.early) > 0 }

// Restart forgets all pages.
func (p *Pages) Restart() { *p = Pages{number: p.number + 1} }

// Renew gives the next requests another number, so that the sender begins with the page to come.
func (p *Pages) Renew(number uint64) { p.number, p.early = number, nil }

// Number returns that of the last request.
func (p *Pages) Number() uint64 { return p.number }

// Request returns a request for the page to come, and those after it.
func (p *Pages) Request(credit int) *Request {
	return &Request{Number: p.number, From: p.next, Credit: credit}
}

// IsDue reports whether m is the page to come. A page that comes too early is kept; see NextEarly.
func (p *Pages) IsDue(m *Page) bool {
	if m.Number != p.number || p.complete || m.From.Compare(p.next) < 0 {
		return false // it came before, or is of another request
	}
	if m.From == p.next {
		return true
	}
	if !slices.ContainsFunc(p.early, func(had *Page) bool { return had.From == m.From }) {
		p.early = append(p.early, m)
	}
	return false
}

// NextEarly takes the page to come out of those that came too early. It returns nil if it is not
// there.
func (p *Pages) NextEarly() *Page {
	i := slices.IndexFunc(p.early, func(m *Page) bool { return m.From == p.next })
	if i < 0 {
		return nil
	}
	m := p.early[i]
	p.early = slices.Delete(p.early, i, i+1)
	return m
}

// Accept queues m, which is due. It reports false if the snapshot has to restart: the sender has
// collected what the first page's version vector does not cover.
func (p *Pages) Accept(m *Page) bool {
	if !p.begun {
		p.begun, p.vector, p.resolved, p.total = true, m.Vector, m.Facts.Resolved, m.Total
	}
	p.stable = clock.Later(p.stable, m.Facts.Stable)
	if p.stable.Compare(p.resolved) > 0 {
		return false
	}
	p.queue = append(p.queue, m)
	p.next, p.complete = m.Next, m.Next == store.Key{}
	return true
}

// First returns the first page that is not merged yet, nil if there is none.
func (p *Pages) First() *Page {
	if len(p.queue) == 0 {
		return nil
	}
	return p.queue[0]
}

// Merged takes the first page out of the queue.
func (p *Pages) Merged() { p.queue = slices.Delete(p.queue, 0, 1) }

// Rewind drops the queue. Its pages have to be requested again.
func (p *Pages) Rewind() {
	p.next, p.complete = p.queue[0].From, false
	p.queue = nil
}
