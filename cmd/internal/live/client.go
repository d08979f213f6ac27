package live

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/bench"
	"hearsay/node/client"
	"hearsay/node/kv/bookmark"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A recorder sends single operations over HTTP, and records them as the simulator does.
type recorder struct {
	transport   http.RoundTripper
	token       string
	namespaceID string
	start       time.Time
}

// A request is a get, put or delete of one key.
type request struct {
	Node         string // URL of a client port
	Key          string
	Value        []byte
	TTL          time.Duration // 0 for none
	Ack          string        // the write level, such as "region"
	Bookmark     string        // empty for none
	MaxStaleness time.Duration // limit on the staleness of a get; 0 for none
	Timeout      time.Duration
}

// send executes op, and returns the response and the session's next bookmark.
func (c *recorder) send(ctx context.Context, kind consistency.Kind, op request) (e client.Entry, next string, err error) {
	node := client.Client{
		URL:          op.Node,
		Token:        c.token,
		Transport:    c.transport,
		Timeout:      op.Timeout,
		Level:        client.Level(op.Ack),
		MaxStaleness: op.MaxStaleness,
		ReadWait:     op.Timeout * 49 / 50, // the node gives up first, so that its error can say why
		Session:      &client.Session{Bookmark: op.Bookmark},
	}
	switch {
	case kind == consistency.Get:
		e, err = node.Get(ctx, c.namespaceID, op.Key)
	case kind == consistency.Delete:
		e.Info, err = node.Delete(ctx, c.namespaceID, op.Key)
	case op.TTL > 0:
		e.Info, err = node.Put(ctx, c.namespaceID, op.Key, op.Value, client.TTL(op.TTL))
	default:
		e.Info, err = node.Put(ctx, c.namespaceID, op.Key, op.Value)
	}
	return e, node.Session.Bookmark, bench.Reason(err)
}

// do executes op, and returns its record and the session's next bookmark. The caller sets the record's
// Session, Ordinal and Node.
func (c *recorder) do(ctx context.Context, kind consistency.Kind, op request) (consistency.Op, string) {
	r := consistency.Op{Kind: kind, Key: op.Key, Expires: op.TTL > 0, Invoked: time.Since(c.start)}
	if kind == consistency.Put {
		r.Hash = sim.HashBytes(0, op.Value)
	}
	if op.Timeout <= 0 {
		r.Outcome = consistency.Fail
		r.Returned = r.Invoked
		r.Refusal = sim.Refusal(sim.ErrQueueTimeout)
		return r, op.Bookmark
	}

	e, next, err := c.send(ctx, kind, op)
	r.Returned = time.Since(c.start)
	rejection, rejected := errors.AsType[*client.Error](err)
	r.Refusal = sim.Refusal(err)
	if rejected && rejection.Message != "" {
		r.Refusal = sim.Refusal(errors.New(rejection.Message))
	}
	absent := errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoNamespace)
	switch {
	case err == nil, kind == consistency.Get && absent:
		r.Tombstone = err != nil && e.Version != ""
		r.Refusal = sim.Refusal(c.read(&r, e, op.Bookmark, next))
		if r.Refusal == "" {
			return r, next
		}
		r.Outcome = consistency.Info
	case errors.Is(err, client.ErrBookmarkLost):
		r.Outcome = consistency.Fail
		r.Bookmark = consistency.BookmarkLost
		return r, ""
	case errors.Is(err, bench.ErrDown), rejected && rejection.Status < http.StatusInternalServerError:
		r.Outcome = consistency.Fail
	default: // the node may have accepted a write before it gave up
		r.Outcome = consistency.Info
	}
	if kind == consistency.Get {
		r.Outcome = consistency.Fail
	}
	return r, op.Bookmark
}

// read fills in the record r from the successful response e. sent and received
// are the bookmarks of the request and of the response.
func (c *recorder) read(r *consistency.Op, e client.Entry, sent, received string) (err error) {
	if e.Version != "" {
		if r.Version, err = store.ParseVersion(e.Version); err != nil {
			return err
		}
		r.Version = c.shiftVersion(r.Version)
	} else {
		r.CollectedThrough = collectedThrough(r.Returned)
	}

	level := client.Level(e.Consistency)
	replicated := level == client.Region || level == client.All
	r.Region = r.Kind == consistency.Get && replicated
	r.Local = r.Kind.IsWrite() && !replicated
	if r.Kind == consistency.Get && r.Live() {
		r.Hash = sim.HashBytes(0, e.Value)
	}
	if r.Kind == consistency.Get && e.Staleness != client.UnknownStaleness {
		r.Staleness = e.Staleness + time.Millisecond // add 1ms, because the node rounded the value
	}

	in, err := c.openBookmark(sent)
	if err != nil {
		return err
	}
	out, err := c.openBookmark(received)
	r.Bookmark = consistency.CompareBookmarks(in, out)
	return err
}

// shift moves a timestamp to the time scale of a simulated run, so that reports show seconds since
// the start.
func (c *recorder) shift(t clock.Timestamp) clock.Timestamp {
	if t.Wall > c.start.UnixNano()/2 { // a zero timestamp stays zero
		t.Wall += sim.RunStart - c.start.UnixNano()
	}
	return t
}

// shiftVersion applies shift to the timestamp of v.
func (c *recorder) shiftVersion(v store.Version) store.Version {
	v.Timestamp = c.shift(v.Timestamp)
	return v
}

// openBookmark decodes a bookmark, which may be empty, and applies shift to its timestamps.
func (c *recorder) openBookmark(text string) (store.Bookmark, error) {
	if text == "" {
		return store.Bookmark{}, nil
	}
	b, err := bookmark.Decode(text)
	if err != nil {
		return b, fmt.Errorf("bookmark in the response: %w", err)
	}
	b.Through = c.shift(b.Through)
	b.Stable = c.shift(b.Stable)
	for i := range b.Dots {
		b.Dots[i].Timestamp = c.shift(b.Dots[i].Timestamp)
	}
	return b, nil
}
