package api

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

const (
	defaultWait = 2 * time.Second
	maxWait     = 60 * time.Second
)

// AwaitView returns a view for the read r, and adds its staleness and consistency to the
// answer. It waits until a view meets the conditions in the headers of r. The view tracks reads
// for the client's bookmark. The caller closes it.
func AwaitView(w http.ResponseWriter, r *http.Request, b Backend) (*kv.View, error) {
	d, err := parseReadOptions(r, b)
	if err != nil {
		return nil, err
	}
	if d.maxStaleness, d.hasMaxStaleness, err = parseSeconds(r.Header, headerMaxStaleness); err != nil {
		return nil, err
	}
	if d.leaseRequired, d.allowNotCaughtUp, err = parseOnStale(r.Header); err != nil {
		return nil, err
	}
	v, err := d.awaitView(r, b, func(v *kv.View) { setStaleness(w.Header(), v) })
	if err != nil {
		return nil, err
	}
	v.Watch(d.bookmark)
	return v, nil
}

// Read calls find with the view that AwaitView returns for r, and adds the client's bookmark to
// the answer. It closes the view first, because clients may read slowly.
func Read[T any](w http.ResponseWriter, r *http.Request, b Backend, find func(*kv.View) (T, error)) (found T, err error) {
	v, err := AwaitView(w, r, b)
	if err != nil {
		return found, err
	}
	defer v.Close()
	found, err = find(v)
	setBookmark(w.Header(), b, v.Seen()) // absent keys count too
	return found, err
}

// AwaitWriteView returns a view for the write r with all writes of the client's bookmark, and
// that bookmark, shortened. The caller closes the view.
func AwaitWriteView(r *http.Request, b Backend) (*kv.View, store.Bookmark, error) {
	d, err := parseReadOptions(r, b)
	if err != nil {
		return nil, store.Bookmark{}, err
	}
	v, err := d.awaitView(r, b, func(*kv.View) {})
	if err != nil {
		return nil, store.Bookmark{}, err
	}
	return v, v.ReadView.ShortenBookmark(d.bookmark), nil
}

// readOptions are the conditions of a request on its view.
type readOptions struct {
	bookmark         store.Bookmark
	hasMaxStaleness  bool
	maxStaleness     time.Duration // if hasMaxStaleness
	leaseRequired    bool          // the view shows all writes that its region has acknowledged
	allowNotCaughtUp bool          // the replica may lack the cluster's data
	wait             time.Duration
}

// parseReadOptions returns the options that writes have too.
func parseReadOptions(r *http.Request, b Backend) (d readOptions, err error) {
	if d.bookmark, err = parseBookmark(r.Header, b.BookmarkKey()); err != nil {
		return d, err
	}
	wait, given, err := parseSeconds(r.Header, headerWait)
	if wait > maxWait {
		return d, Invalid("Invalid %s of %s. It must be at most %.0f seconds.", headerWait, r.Header.Get(headerWait), maxWait.Seconds())
	}
	d.wait = defaultWait
	if given {
		d.wait = wait
	}
	return d, err
}

// check returns why v does not meet the conditions. Final means that no later view can.
func (d *readOptions) check(v *kv.View) (final bool, err error) {
	if state := v.ReadView.State; !state.Serves() {
		return state == node.Replaced, unavailable("The node serves no requests, because it is %v after a recovery of its cluster. Please try again later, or ask another node.", state)
	}
	if !d.allowNotCaughtUp && !v.ReadView.CaughtUp() {
		return false, unavailable("The node does not have the data of its cluster yet (waited %v). Please try again, or ask another node.", d.wait)
	}
	if err := v.ReadView.CheckBookmark(v.Now, d.bookmark); err != nil {
		return !errors.Is(err, node.ErrBookmarkBehind), bookmarkError(err, d.wait)
	}
	stale, known := v.ReadView.Staleness(v.Now)
	if d.hasMaxStaleness && (!known || stale > d.maxStaleness) {
		return false, tooStale(stale, known, d.maxStaleness, d.wait)
	}
	if d.leaseRequired && !v.ReadView.LeaseValid(v.Now) {
		return false, unavailable("The node may lack writes that its region has acknowledged, but %s is refuse (waited %v). "+
			"Please try again, ask another node of the region, or allow stale answers.", headerOnStale, d.wait)
	}
	return false, nil
}

// awaitView passes each candidate to report.
func (d *readOptions) awaitView(r *http.Request, b Backend, report func(*kv.View)) (*kv.View, error) {
	var timeout <-chan time.Time // only for requests that wait
	for timedOut := false; ; {
		wake := b.ViewChanged()
		v := b.View()
		report(v)
		final, reason := d.check(v)
		if reason == nil {
			return v, nil
		}
		v.Close()
		switch {
		case wake == nil:
			return nil, ErrStopped
		case timedOut, final:
			return nil, reason
		case timeout == nil:
			timeout = time.After(d.wait)
		}
		select {
		case <-wake:
		case <-timeout:
			timedOut = true // one last look, for an up-to-date error
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
}

func tooStale(stale time.Duration, known bool, limit, wait time.Duration) error {
	found := "does not know how stale it is"
	if known {
		found = fmt.Sprintf("may lack writes of the last %v", stale.Round(time.Millisecond))
	}
	return unavailable("The node %s, but %s allows %v (waited %v). Please try again, ask another node, or allow more.",
		found, headerMaxStaleness, limit, wait)
}

// bookmarkError translates an error of node.ReadView.CheckBookmark.
func bookmarkError(err error, wait time.Duration) *kv.Error {
	switch {
	case errors.Is(err, node.ErrBookmarkLost):
		return &kv.Error{Status: 412, Code: kv.CodeInvalid, Reason: "The bookmark may name a write that was lost with its node. Please start a new session, without " + headerBookmark + "."}
	case errors.Is(err, node.ErrBookmarkAhead):
		return unavailable("The bookmark is ahead of this node's clock by more than the maximum skew. Please try again, or ask another node.")
	}
	return unavailable("The node does not have all writes of the bookmark yet (waited %v). Please try again, ask another node, or allow a longer %s.", wait, headerWait)
}
