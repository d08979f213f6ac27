package api

import (
	"context"
	"net/http"
	"time"

	"hearsay/node/internal/budget"
)

// compute charges the most that work can allocate, runs it with budget.Compute,
// and refunds all but the bytes that work has kept.
func compute(ctx context.Context, most int64, work func() (kept int64, err error)) error {
	if err := budget.Charge(ctx, most); err != nil {
		return err
	}
	return budget.Compute(ctx, func() error {
		kept, err := work()
		budget.Refund(ctx, max(0, most-kept))
		return err
	})
}

// Charged returns a handler that charges bytes to each request before it calls next.
func Charged(bytes int64, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := budget.Charge(r.Context(), bytes); err != nil {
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

// linger is how long net/http may discard a body after a refusal has been sent. If
// it closed the connection at once, the reset could destroy the response.
const linger = 500 * time.Millisecond

// HangUp makes the response to r the last of its connection, and keeps net/http
// from waiting for the body of r.
func HangUp(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	if r.ContentLength != 0 {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(linger)) // some connections do not support deadlines
	}
}
