package node

import (
	"errors"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// Needs are the conditions that a view must meet to serve a request. The zero value accepts any
// view that has the data of its cluster.
type Needs struct {
	Bookmark          store.Bookmark
	HasMaxStaleness   bool
	MaxStaleness      time.Duration
	StalenessOfRegion bool // MaxStaleness ignores the writes that were acknowledged only `local`
	Lease             bool // the view must include all writes that its region has acknowledged
	AllowNoData       bool // the view need not be CaughtUp
}

// Check decides whether the view serves a request at now, for real and simulated clients alike. If
// not, the error wraps a Refusal, and mayWait says whether a later view could serve the request.
// The caller must read the clock before it obtains the view.
//
// A write that passes can still be refused by the step that receives it.
func (view *ReadView) Check(needs *Needs, now clock.Reading) (mayWait bool, err error) {
	if !view.State.Serves() {
		return true, view.NotReady
	}
	if !needs.AllowNoData && !view.CaughtUp() {
		return true, ErrNoData
	}
	if err := view.CheckBookmark(needs.Bookmark); err != nil {
		return !errors.Is(err, ErrBookmarkLost), err
	}
	if needs.HasMaxStaleness {
		if stale, known := view.StalenessOf(needs.StalenessOfRegion, now); !known || stale > needs.MaxStaleness {
			return true, ErrTooStale
		}
	}
	if needs.Lease && !view.LeaseValid(now) {
		return true, ErrNoLease
	}
	return false, nil
}
