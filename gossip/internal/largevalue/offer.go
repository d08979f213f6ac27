package largevalue

import (
	"slices"
	"time"

	"hearsay/store"
)

// Offers tracks the large values that this node is about to write, while the rest of its region
// downloads them. All times are values of Reading.Mono.
type Offers struct{ list []offer }

type offer struct {
	manifest *store.Manifest
	waiting  []recipient
	repeatAt time.Duration
}

// A recipient is a peer that was offered a value and does not have all of it yet.
type recipient struct {
	peer      store.NodeID
	lastFetch time.Duration // when it last requested a chunk
}

// Add offers a value to peers. The value must be complete on this node.
func (o *Offers) Add(now time.Duration, m *store.Manifest, peers []store.NodeID) {
	added := offer{manifest: m, repeatAt: now}
	for _, id := range peers {
		added.waiting = append(added.waiting, recipient{peer: id, lastFetch: now})
	}
	o.list = append(o.list, added)
}

// Clear ends all offers.
func (o *Offers) Clear() { o.list = nil }

// Finish reports whether the offer of an upload has finished, and forgets it if so. An offer has
// finished when every peer has the value or has been given up on.
func (o *Offers) Finish(u store.Upload) bool {
	i := o.find(u)
	if i < 0 {
		return true
	}
	if len(o.list[i].waiting) > 0 {
		return false
	}
	o.list = slices.Delete(o.list, i, i+1)
	return true
}

// NoteFetch records that a peer has requested a chunk of an upload.
func (o *Offers) NoteFetch(now time.Duration, peer store.NodeID, u store.Upload) {
	if i := o.find(u); i >= 0 {
		for j := range o.list[i].waiting {
			if r := &o.list[i].waiting[j]; r.peer == peer {
				r.lastFetch = now
			}
		}
	}
}

// NoteHas records that a peer has all of an upload.
func (o *Offers) NoteHas(peer store.NodeID, u store.Upload) {
	if i := o.find(u); i >= 0 {
		o.list[i].waiting = slices.DeleteFunc(o.list[i].waiting, func(r recipient) bool { return r.peer == peer })
	}
}

func (o *Offers) find(u store.Upload) int {
	return slices.IndexFunc(o.list, func(o offer) bool { return o.manifest.Upload == u })
}

// A Reminder is an offer that must be sent to a peer.
type Reminder struct {
	To       store.NodeID
	Manifest *store.Manifest
}

// Tick gives up on the peers that are disconnected or have requested no chunk for the duration
// patience. It returns the offers to send now, and repeats each of them after interval.
func (o *Offers) Tick(now, patience, interval time.Duration, isUp func(store.NodeID) bool) (due []Reminder) {
	for i := range o.list {
		open := &o.list[i]
		hadWaiting := len(open.waiting) > 0
		open.waiting = slices.DeleteFunc(open.waiting, func(r recipient) bool {
			return !isUp(r.peer) || now >= r.lastFetch+patience
		})
		if hadWaiting && len(open.waiting) == 0 {
			open.repeatAt = now // request another step, in which the write can proceed
			continue
		}
		if now < open.repeatAt {
			continue
		}
		open.repeatAt = now + interval
		for _, r := range open.waiting {
			due = append(due, Reminder{To: r.peer, Manifest: open.manifest})
		}
	}
	return due
}

// NextTick returns when Tick has work to do, or limit if that is earlier.
func (o *Offers) NextTick(limit time.Duration) time.Duration {
	for i := range o.list {
		limit = min(limit, o.list[i].repeatAt)
	}
	return limit
}
