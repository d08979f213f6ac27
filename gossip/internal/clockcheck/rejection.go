package clockcheck

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Rejection says that this node accepts no writes of another node, because their timestamps are
// too far ahead of this machine's clock. The writes wait: this machine's clock may be the wrong
// one.
type Rejection struct {
	Node  store.NodeID
	Ahead time.Duration // of the last timestamp
	Since time.Duration // Reading.Mono of the first one
	last  time.Duration // Reading.Mono of the last one
}

// expiry is how long a rejection outlasts its last timestamp. A waiting write comes up each second.
const expiry = 5 * time.Second

// Rejections are those of one node, sorted by node.
type Rejections struct{ list []Rejection }

// All returns the rejections, sorted by node. The caller owns them.
func (r *Rejections) All() []Rejection { return slices.Clone(r.list) }

// Add notes a timestamp of the node id that is ahead by so much, unless limit nodes are rejected
// already. It reports whether the rejection is new.
func (r *Rejections) Add(now clock.Reading, id store.NodeID, ahead time.Duration, limit int) (added bool) {
	i, known := slices.BinarySearchFunc(r.list, id, func(r Rejection, id store.NodeID) int { return cmp.Compare(r.Node, id) })
	if !known {
		if len(r.list) >= limit {
			return false
		}
		r.list = slices.Insert(r.list, i, Rejection{Node: id, Since: now.Mono})
	}
	r.list[i].Ahead, r.list[i].last = ahead, now.Mono
	return !known
}

// Expire removes the rejections of nodes that offer no such timestamp any more, and returns them.
func (r *Rejections) Expire(now time.Duration) (expired []Rejection) {
	r.list = slices.DeleteFunc(r.list, func(r Rejection) bool {
		if now-r.last <= expiry {
			return false
		}
		expired = append(expired, r)
		return true
	})
	return expired
}
