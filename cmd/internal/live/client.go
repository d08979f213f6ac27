package live

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/bench"
	"hearsay/node"
	"hearsay/node/bookmark"
	"hearsay/sim"
	"hearsay/store"
)

// A recorder does single operations over HTTP, and records them as the simulator
// does.
type recorder struct {
	sender    *bench.Client
	bookmarks bookmark.Key
	start     time.Time
}

// operationTimeout is that of the simulator's sessions.
const operationTimeout = 2 * time.Second

var methods = [...]string{sim.Get: http.MethodGet, sim.Put: http.MethodPut, sim.Delete: http.MethodDelete}

// do returns the record of op, and the session's next bookmark. The record
// lacks Session, Ordinal and Machine.
func (c *recorder) do(ctx context.Context, kind sim.Operation, op bench.Request) (sim.Record, string) {
	op.Method = methods[kind]
	r := sim.Record{Operation: kind, Key: store.Key{Namespace: namespace, Name: op.Key}, Expires: op.TTL > 0, Invoked: time.Since(c.start)}
	if kind == sim.Put {
		r.Content = sim.HashBytes(0, op.Value)
	}
	var read bytes.Buffer
	answer, err := c.sender.Do(ctx, op, &read)
	body := read.Bytes()
	r.Returned = time.Since(c.start)
	switch {
	case errors.Is(err, bench.ErrDown):
		r.Outcome, r.Refusal = sim.Failed, err
	case err != nil:
		r.Outcome, r.Refusal = sim.Unknown, err
	case answer.StatusCode == http.StatusOK, answer.StatusCode == http.StatusNotFound && kind == sim.Get:
		if r.Refusal = c.read(&r, answer, body, op.Bookmark); r.Refusal == nil {
			return r, answer.Header.Get("Hearsay-Bookmark")
		}
		r.Outcome = sim.Unknown
	case answer.StatusCode == http.StatusPreconditionFailed:
		r.Outcome, r.Refusal, r.Lost = sim.Failed, reason(body), true
		return r, ""
	case answer.StatusCode >= http.StatusInternalServerError: // the node may have accepted a write before it gave up
		r.Outcome, r.Refusal = sim.Unknown, reason(body)
	default:
		r.Outcome, r.Refusal = sim.Failed, reason(body)
	}
	if kind == sim.Get {
		r.Outcome = sim.Failed
	}
	return r, op.Bookmark
}

// reason returns the error in an answer.
func reason(body []byte) error {
	var answer struct{ Errors []struct{ Message string } }
	if json.Unmarshal(body, &answer) != nil || len(answer.Errors) == 0 {
		return errors.New(strings.TrimSpace(string(body)))
	}
	return errors.New(answer.Errors[0].Message)
}

// read takes the answer into r. sent is the bookmark of the request.
func (c *recorder) read(r *sim.Record, answer *http.Response, body []byte, sent string) (err error) {
	h := answer.Header
	if text := h.Get("Hearsay-Version"); text != "" {
		if r.Version, err = store.ParseVersion(text); err != nil {
			return err
		}
		r.Version = c.since(r.Version)
	} else {
		r.Stable = collectedThrough(r.Returned)
	}
	level := h.Get("Hearsay-Consistency")
	r.Region = level == node.AckRegion.String() || level == node.AckAll.String()
	if r.Operation == sim.Get {
		if r.Live = answer.StatusCode == http.StatusOK; r.Live {
			r.Content = sim.HashBytes(0, body)
		}
		if seconds, err := strconv.ParseFloat(h.Get("Hearsay-Staleness"), 64); err == nil {
			r.Staleness = time.Duration(seconds*float64(time.Second)) + time.Millisecond // it was rounded
		}
	}
	if r.In, err = c.open(sent); err != nil {
		return err
	}
	r.Out, err = c.open(h.Get("Hearsay-Bookmark"))
	return err
}

// Timestamps become those of a simulated run, so that reports show seconds since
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
	b, err := c.bookmarks.Open(text)
	if err != nil {
		return b, fmt.Errorf("answer: %w", err)
	}
	b.Through, b.Stable = c.shift(b.Through), c.shift(b.Stable)
	for i := range b.Dots {
		b.Dots[i].Timestamp = c.shift(b.Dots[i].Timestamp)
	}
	return b, nil
}
