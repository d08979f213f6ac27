package clockcheck

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Rejection records that this node does not accept the writes of another node, because their
// timestamps are too far ahead of the local clock. The writes are delayed rather than dropped,
// because the local clock may be the wrong one.
type Rejection struct {
	Node  store.NodeID
	Ahead time.Duration // how far ahead the last rejected timestamp was
	Since time.Duration // the Reading.Mono of the first rejection
	last  time.Duration // the Reading.Mono of the last rejection
}

// expiry is how long a Rejection lasts after the last rejected timestamp. A delayed write is
// retried every second.
const expiry = 5 * time.Second

// Rejections is a set of rejections, at most one for each node. The zero value is empty.
type Rejections struct{ list []Rejection }

// All returns the rejections, sorted by node. The caller owns them.
func (r *Rejections) All() []Rejection { return slices.Clone(r.list) }

// Add records that a timestamp of the node id was rejected, and reports whether that starts a new
// Rejection. It adds none if there are already limit of them.
func (r *Rejections) Add(now clock.Reading, id store.NodeID, ahead time.Duration, limit int) (added bool) {
	i, known := slices.BinarySearchFunc(r.list, id, func(r Rejection, id store.NodeID) int { return cmp.Compare(r.Node, id) })
	if !known {
		if len(r.list) >= limit {
			return false
		}
		r.list = slices.Insert(r.list, i, Rejection{Node: id, Since: now.Mono})
	}
	r.list[i].Ahead = ahead
	r.list[i].last = now.Mono
	return !known
}

// Expire removes and returns the rejections that have not recurred recently.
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
