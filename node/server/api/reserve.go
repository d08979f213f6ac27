package api

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"hearsay/node/server/internal/budget"
)

// maxLoads is how often load tries. The size of a result changes only under a profile.
const maxLoads = 3

// load runs find under budget.Compute, and reserves the bytes that find reports for its result. If
// the reservation has to wait, load drops the result, and runs find again afterwards. A request
// thus neither reserves its worst case, nor holds much memory while it waits.
func load[T any](ctx context.Context, find func() (result T, bytes int64, err error)) (result T, err error) {
	for range maxLoads {
		var missing int64 // the reservation that could not be made at once, or 0
		err = budget.Compute(ctx, func() error {
			found, bytes, err := find()
			if err != nil {
				return err
			}
			if budget.TryReserve(ctx, bytes+streamBytes) {
				result = found
			} else {
				missing = bytes + streamBytes
			}
			return nil
		})
		if missing == 0 {
			return result, err
		}
		if err := budget.Reserve(ctx, missing); err != nil {
			return result, err
		}
	}
	return result, budget.ErrExhausted
}

// Reserving returns a handler that reserves bytes for each request before it calls next.
func Reserving(bytes int64, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := budget.Reserve(r.Context(), bytes); err != nil {
			Refuse(w, r, err)
			return
		}
		next(w, r)
	}
}

// Refuse responds with err without reading the body of r, and closes the connection.
func Refuse(w http.ResponseWriter, r *http.Request, err error) {
	HangUp(w, r)
	e := describeError(w, err)
	WriteJSON(w, e.Status, ErrorEnvelope(e.Code, e.Reason))
}

// TurnAway is like Refuse, but has closed the connection by the time it returns. A client that is
// still sending its body may miss the response.
func TurnAway(w http.ResponseWriter, err error) {
	e := describeError(w, err)
	body, _ := json.Marshal(ErrorEnvelope(e.Code, e.Reason)) // cannot fail
	h := w.Header()
	h.Set("Connection", "close")
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(e.Status)
	_, _ = w.Write(body) // only the connection can fail
	control := http.NewResponseController(w)
	_ = control.Flush()
	if conn, _, err := control.Hijack(); err == nil { // net/http would linger
		conn.Close()
	}
}

// linger is how long net/http may discard a body after a refusal has been sent. If it closed the
// connection at once, the reset could destroy the response.
const linger = 500 * time.Millisecond

// HangUp makes the response to r the last of its connection, and keeps net/http from waiting for
// the body of r.
func HangUp(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	if r.ContentLength != 0 {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(linger)) // some connections do not support deadlines
	}
}
