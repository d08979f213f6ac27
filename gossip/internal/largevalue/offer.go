package largevalue

import (
	"slices"
	"time"

	"hearsay/store"
)

// Offers are uploads of this node's own that its region fetches before the write gets its
// timestamp. A write whose chunks the region holds delays no version vector there. Times are of
// Reading.Mono.
type Offers struct{ list []offer }

type offer struct {
	manifest *store.Manifest
	waiting  []waiting
	repeatAt time.Duration
}

// waiting is a peer that does not hold all of an upload yet.
type waiting struct {
	peer      store.NodeID
	lastFetch time.Duration // when it last asked for some of it
}

// Add offers m, which is whole here, to peers.
func (o *Offers) Add(now time.Duration, m *store.Manifest, peers []store.NodeID) {
	added := offer{manifest: m, repeatAt: now}
	for _, id := range peers {
		added.waiting = append(added.waiting, waiting{id, now})
	}
	o.list = append(o.list, added)
}

// Clear ends all offers.
func (o *Offers) Clear() { o.list = nil }

// Finish reports whether the offer of an upload is over, and forgets it if so. No peer has to wait
// for it: each holds the upload or was given up.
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

// Fetches notes that a peer asks for some of an upload.
func (o *Offers) Fetches(now time.Duration, peer store.NodeID, u store.Upload) {
	if i := o.find(u); i >= 0 {
		for j := range o.list[i].waiting {
			if w := &o.list[i].waiting[j]; w.peer == peer {
				w.lastFetch = now
			}
		}
	}
}

// Holds notes that a peer holds all of an upload.
func (o *Offers) Holds(peer store.NodeID, u store.Upload) {
	if i := o.find(u); i >= 0 {
		o.list[i].waiting = slices.DeleteFunc(o.list[i].waiting, func(w waiting) bool { return w.peer == peer })
	}
}

func (o *Offers) find(u store.Upload) int {
	return slices.IndexFunc(o.list, func(o offer) bool { return o.manifest.Upload == u })
}

// A Reminder is an offer that is to be sent to a peer.
type Reminder struct {
	To       store.NodeID
	Manifest *store.Manifest
}

// Tick gives up peers that are down, or have asked for nothing for so long as patience. It returns
// the offers to send now; each is sent again after interval.
func (o *Offers) Tick(now, patience, interval time.Duration, isUp func(store.NodeID) bool) (due []Reminder) {
	for i := range o.list {
		of := &o.list[i]
		hadWaiting := len(of.waiting) > 0
		of.waiting = slices.DeleteFunc(of.waiting, func(w waiting) bool {
			return !isUp(w.peer) || now >= w.lastFetch+patience
		})
		if hadWaiting && len(of.waiting) == 0 {
			of.repeatAt = now // its write can go on
			continue
		}
		if now < of.repeatAt {
			continue
		}
		of.repeatAt = now + interval
		for _, w := range of.waiting {
			due = append(due, Reminder{w.peer, of.manifest})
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
