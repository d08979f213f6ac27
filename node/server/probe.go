package server

import (
	"context"
	"net/http"

	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
)

// answerProbes responds to the requests that have the header Hearsay-Probe, whatever their path,
// and passes all others to port.
func (s *Server) answerProbes(port http.Handler, report func(*http.Request, error)) http.Handler {
	answer := api.Identify(s, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.probe(r); err != nil {
			e := api.PrepareError(w, r, report, err)
			api.WriteJSON(w, e.Status, api.ErrorEnvelope(e.Code, e.Reason))
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if api.IsWriteProbe(r) {
			answer.ServeHTTP(w, r)
		} else {
			port.ServeHTTP(w, r)
		}
	})
}

func (s *Server) probe(r *http.Request) error {
	if err := auth.Authorize(r, auth.NeedWrite); err != nil {
		return err
	}
	if err := api.CheckWriteProbe(r); err != nil {
		return err
	}
	return s.loop.probe(r.Context())
}

// probe submits a node.ProbeRequest, which waits in the same queue as a write.
func (l *loop) probe(ctx context.Context) error {
	c := newCall(1, func(t node.Ticket) node.Input { return node.ProbeRequest{Ticket: t} })
	c.size = node.WriteOverhead
	c.queueLimit = &l.inbox.clients
	if err := l.inbox.put(ctx, c.item, writeWait, node.ErrOverloaded); err != nil {
		return err
	}
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		if withdrawn := l.inbox.abandon(c); withdrawn {
			l.inbox.release(c.queueLimit, 1, c.size)
		}
		return ctx.Err()
	}
}
