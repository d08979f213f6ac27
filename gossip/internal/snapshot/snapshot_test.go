package snapshot_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"hearsay/clock"
	"hearsay/gossip/internal/snapshot"
	"hearsay/gossip/progress"
	"hearsay/store"
)

const (
	pageEntries = 10      // the entries in a full page
	ampleBytes  = 1 << 20 // a limit on bytes that no test reaches
)

// A replica has its entries in key order.
type replica []*store.Entry

func newReplica(entries int) (r replica) {
	for i := range entries {
		r = append(r, &store.Entry{
			Key:     store.Key{Name: fmt.Sprintf("%04d", i)},
			Value:   make([]byte, 10),
			Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(i)}},
		})
	}
	return r
}

func (r replica) VersionVector() store.VersionVector {
	return store.VersionVector{{Origin: store.Origin{Node: "a"}, Seq: uint64(len(r))}}
}

func (r replica) Digest() (*store.Digest, error) {
	digest := &store.Digest{}
	for _, e := range r {
		bucket := digest.At(e.Key.Bucket())
		bucket.Replace(nil, e)
		digest.Set(e.Key.Bucket(), bucket)
	}
	return digest, nil
}

func (r replica) Scan(start, _ store.Key, limit int) ([]*store.Entry, error) {
	i, _ := slices.BinarySearchFunc(r, start, func(e *store.Entry, k store.Key) int { return cmp.Compare(e.Key.Name, k.Name) })
	return r[i:min(i+limit, len(r))], nil
}

// pagesOf returns all pages of a snapshot that request asks for.
func pagesOf(t *testing.T, r replica, facts progress.Facts, request *snapshot.Request) (all []*snapshot.Page) {
	t.Helper()
	var c snapshot.Cursor
	c.Start(request)
	for c.HasNext() {
		p, err := c.Next(r, facts, pageEntries, ampleBytes)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

var facts = progress.Facts{Resolved: clock.Timestamp{Wall: 1000}, Stable: clock.Timestamp{Wall: 5}}

// Whatever the order in which pages come, and however often, each entry is merged once.
func TestPagesAreMergedInOrder(t *testing.T) {
	const entries = 95
	r := newReplica(entries)
	deleted := *r[3] // at or below the stable timestamp: a node may have collected it
	deleted.Value = nil
	deleted.Tombstone = true
	r[3] = &deleted
	var pages snapshot.Pages
	pages.Renew(7)
	sent := pagesOf(t, r, facts, pages.Request(ampleBytes))
	if len(sent) != 10 {
		t.Fatalf("got %d pages, want 10", len(sent))
	}
	if got := sent[0].Total; got != entries {
		t.Errorf("Total of the first page = %d, want %d", got, entries)
	}
	if got := sent[1].Vector; got != nil {
		t.Errorf("the second page has the vector %v, want one only in the first", got)
	}
	for _, i := range []int{0, 2, 4, 3, 1, 1, 2, 9, 8, 7, 6, 5} {
		m := sent[i]
		if !pages.IsDue(m) {
			continue
		}
		for ; m != nil; m = pages.NextEarly() {
			if !pages.Accept(m) {
				t.Fatalf("page %d restarts the snapshot", i)
			}
		}
	}
	if !pages.Complete() {
		t.Fatal("Complete = false after all pages, want true")
	}
	if pages.HasEarly() {
		t.Error("HasEarly = true after all pages, want false")
	}
	if got, want := pages.Vector(), r.VersionVector(); !slices.Equal(got, want) {
		t.Errorf("Vector = %v, want the donor's, %v", got, want)
	}
	var merged []*store.Entry
	for m := pages.First(); m != nil; m = pages.First() {
		merged = append(merged, m.Entries...)
		pages.Merged()
	}
	if want := slices.Concat(r[:3], r[4:]); !slices.Equal(merged, want) {
		t.Errorf("%d entries were merged, want all but the tombstone, once each and in order", len(merged))
	}
}

// The version vector of the first page does not cover the tombstones that the donor collects during
// the scan.
func TestCollectionRestartsSnapshot(t *testing.T) {
	var pages snapshot.Pages
	sent := pagesOf(t, newReplica(20), facts, &snapshot.Request{Number: 1, Limit: ampleBytes})
	pages.Renew(1)
	if !pages.IsDue(sent[0]) {
		t.Fatal("the first page is not due")
	}
	if !pages.Accept(sent[0]) {
		t.Fatal("the first page is not accepted")
	}
	sent[1].Facts.Stable = facts.Resolved.Next()
	if pages.Accept(sent[1]) {
		t.Error("a page is accepted whose sender has collected past the first page's resolved timestamp")
	}
	pages.Restart()
	if pages.Begun() {
		t.Error("Begun = true after the restart, want false")
	}
	if pages.First() != nil {
		t.Error("a page from before the restart is still queued")
	}
	if pages.IsDue(sent[0]) {
		t.Error("a page from before the restart is still due")
	}
}

func TestRewindAsksAgain(t *testing.T) {
	var pages snapshot.Pages
	pages.Renew(1)
	sent := pagesOf(t, newReplica(30), facts, pages.Request(ampleBytes))
	for _, m := range sent {
		pages.Accept(m)
	}
	pages.Merged()
	pages.Rewind()
	if got := pages.Request(ampleBytes).From; got != sent[1].From {
		t.Errorf("after a rewind the snapshot continues at %v, want %v", got, sent[1].From)
	}
	if pages.Complete() {
		t.Error("Complete = true after a rewind, want false")
	}
}

// A second request with the same number only raises the limit.
func TestCursorStartsOncePerNumber(t *testing.T) {
	var c snapshot.Cursor
	r := newReplica(30)
	c.Start(&snapshot.Request{Number: 1})
	first, _ := c.Next(r, facts, pageEntries, ampleBytes)
	c.Start(&snapshot.Request{Number: 1})
	if p, _ := c.Next(r, facts, pageEntries, ampleBytes); p.From != first.Next {
		t.Errorf("the next page begins at %v, want %v", p.From, first.Next)
	}
	c.Start(&snapshot.Request{Number: 2, From: first.Next})
	if p, _ := c.Next(r, facts, pageEntries, r[0].Size()); p.From != first.Next || len(p.Entries) != 1 {
		t.Errorf("the first page of a new request begins at %v with %d entries, want %v and the one entry that fits",
			p.From, len(p.Entries), first.Next)
	}
}

// A donor forgets its cursor when it reconnects, so a repeated request makes it scan again under
// the same number.
func TestDelayedPageIsNotCombinedWithALaterVector(t *testing.T) {
	var pages snapshot.Pages
	pages.Renew(1)
	earlier := pagesOf(t, newReplica(15), facts, pages.Request(ampleBytes))
	written := newReplica(16)
	later := pagesOf(t, written, facts, pages.Request(ampleBytes))

	if pages.IsDue(earlier[1]) || !pages.IsDue(later[0]) || !pages.Accept(later[0]) {
		t.Fatal("only the first page should be due")
	}
	if pages.NextEarly() != nil || pages.IsDue(earlier[1]) {
		t.Fatal("a page is due that lacks a write which the vector covers")
	}
	pages.Merged()
	if !pages.NeedsRequest(ampleBytes) {
		t.Fatal("the other pages are not requested again")
	}
	if rest := pagesOf(t, written, facts, pages.Request(ampleBytes)); !pages.IsDue(rest[0]) {
		t.Error("the snapshot does not continue with its second page")
	}
}
