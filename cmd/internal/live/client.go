package live

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/bench"
	"hearsay/node/bookmark"
	"hearsay/node/client"
	"hearsay/sim"
	"hearsay/store"
)

// A recorder sends single operations over HTTP, and records them as the simulator does.
type recorder struct {
	transport   http.RoundTripper
	token       string
	namespaceID string
	start       time.Time
}

// operationTimeout matches the timeout of the simulator's sessions.
const operationTimeout = 2 * time.Second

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
func (c *recorder) send(ctx context.Context, kind sim.Operation, op request) (e client.Entry, next string, err error) {
	node := client.Client{
		URL: op.Node, Token: c.token, Transport: c.transport, Timeout: op.Timeout, Level: client.Level(op.Ack), MaxStaleness: op.MaxStaleness,
		ReadWait: op.Timeout * 9 / 10, // the node gives up first, so that its error can say why
		Session:  &client.Session{Bookmark: op.Bookmark},
	}
	switch {
	case kind == sim.Get:
		e, err = node.Get(ctx, c.namespaceID, op.Key)
	case kind == sim.Delete:
		e.Info, err = node.Delete(ctx, c.namespaceID, op.Key)
	case op.TTL > 0:
		e.Info, err = node.Put(ctx, c.namespaceID, op.Key, op.Value, client.TTL(op.TTL))
	default:
		e.Info, err = node.Put(ctx, c.namespaceID, op.Key, op.Value)
	}
	return e, node.Session.Bookmark, bench.Reason(err)
}

// do executes op, and returns its record and the session's next bookmark. The caller sets the record's
// Session, Ordinal and Machine.
func (c *recorder) do(ctx context.Context, kind sim.Operation, op request) (sim.Record, string) {
	r := sim.Record{Operation: kind, Key: store.Key{Namespace: namespace, Name: op.Key}, Expires: op.TTL > 0, Invoked: time.Since(c.start)}
	if kind == sim.Put {
		r.Content = sim.HashBytes(0, op.Value)
	}
	e, next, err := c.send(ctx, kind, op)
	r.Returned = time.Since(c.start)
	rejection, rejected := errors.AsType[*client.Error](err)
	if r.Refusal = err; rejected && rejection.Message != "" {
		r.Refusal = errors.New(rejection.Message)
	}
	switch {
	case err == nil, kind == sim.Get && (errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrNoNamespace)):
		r.Live = kind == sim.Get && err == nil
		if r.Refusal = c.read(&r, e, op.Bookmark, next); r.Refusal == nil {
			return r, next
		}
		r.Outcome = sim.Unknown
	case errors.Is(err, client.ErrBookmarkLost):
		r.Outcome, r.Lost = sim.Failed, true
		return r, ""
	case errors.Is(err, bench.ErrDown), rejected && rejection.Status < http.StatusInternalServerError:
		r.Outcome = sim.Failed
	default: // the node may have accepted a write before it gave up
		r.Outcome = sim.Unknown
	}
	if kind == sim.Get {
		r.Outcome = sim.Failed
	}
	return r, op.Bookmark
}

// read fills in the record r from the successful response e. sent and received
// are the bookmarks of the request and of the response.
func (c *recorder) read(r *sim.Record, e client.Entry, sent, received string) (err error) {
	if e.Version != "" {
		if r.Version, err = store.ParseVersion(e.Version); err != nil {
			return err
		}
		r.Version = c.since(r.Version)
	} else {
		r.Stable = collectedThrough(r.Returned)
	}
	level := client.Level(e.Consistency)
	r.Region = level == client.Region || level == client.All
	if r.Live {
		r.Content = sim.HashBytes(0, e.Value)
	}
	if r.Operation == sim.Get && e.Staleness != client.UnknownStaleness {
		r.Staleness = e.Staleness + time.Millisecond // add 1ms, because the node rounded the value
	}
	if r.In, err = c.open(sent); err != nil {
		return err
	}
	r.Out, err = c.open(received)
	return err
}

// shift moves a timestamp to the time scale of a simulated run, so that reports show seconds since
// the start.
func (c *recorder) shift(t clock.Timestamp) clock.Timestamp {
	if t.Wall > c.start.UnixNano()/2 {
		t.Wall += sim.RunStart - c.start.UnixNano()
	}
	return t
}

func (c *recorder) since(v store.Version) store.Version {
	v.Timestamp = c.shift(v.Timestamp)
	return v
}

func (c *recorder) open(text string) (store.Bookmark, error) {
	if text == "" {
		return store.Bookmark{}, nil
	}
	b, err := bookmark.Decode(text)
	if err != nil {
		return b, fmt.Errorf("bookmark in the response: %w", err)
	}
	b.Through, b.Stable = c.shift(b.Through), c.shift(b.Stable)
	for i := range b.Dots {
		b.Dots[i].Timestamp = c.shift(b.Dots[i].Timestamp)
	}
	return b, nil
}
