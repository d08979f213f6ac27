package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"hearsay/node/server/api"
)

// A lifecycle says how far a server is on its way from running to closed.
type lifecycle struct {
	running     bool           // the loop was started
	opened      atomic.Bool    // Open has succeeded
	background  sync.WaitGroup // goroutines that end with stopped
	leaving     atomic.Bool
	drained     context.Context // ends once the node has left the cluster
	setDrained  context.CancelFunc
	stopped     context.Context // ends with the cause; api.ErrStopped if it did not stop by itself
	stop        context.CancelCauseFunc
	storeFailed atomic.Bool // its calls may never return
	closeOnce   func() error
}

// fatal never returns, because then Pebble would end the process at once.
func (s *Server) fatal(err error) {
	s.life.storeFailed.Store(true)
	err = s.explainCorruption(err)
	s.log.Error("node stopped: its disk failed", zap.Error(err))
	s.life.stop(fmt.Errorf("%w: store: %w", api.ErrStopped, err))
	select {}
}

// Done is closed when the node has stopped.
func (s *Server) Done() <-chan struct{} { return s.life.stopped.Done() }

// Alive returns why the node has stopped, or nil while it runs.
func (s *Server) Alive() error { return context.Cause(s.life.stopped) }

// Err returns why the node stopped by itself, else nil.
func (s *Server) Err() error {
	if err := s.Alive(); err != api.ErrStopped { //nolint:errorlint // others wrap it
		return err
	}
	return nil
}

// Leave rejects new writes, answers the pending ones, informs the peers, and
// closes. If ctx ends, it closes at once.
func (s *Server) Leave(ctx context.Context) error {
	s.life.leaving.Store(true)
	if s.life.storeFailed.Load() {
		return s.Close()
	}
	clients := &s.loop.inbox.clients
	s.loop.inbox.closeQueue(clients, api.ErrStopped)
	select {
	case <-clients.drained:
	case <-ctx.Done():
	}
	return errors.Join(s.transport.Leave(ctx), s.Close())
}

// Close stops the node at once. Pending writes return api.ErrStopped. It waits
// up to StopWait for open views. If some stay open, so does the store, and
// Close returns an error.
func (s *Server) Close() error { return s.life.closeOnce() }

// close undoes open, which may have failed halfway.
func (s *Server) close() error {
	var errs []error
	note := func(what string, err error) {
		if err != nil && !errors.Is(err, net.ErrClosed) {
			errs = append(errs, fmt.Errorf("close %s: %w", what, err))
		}
	}
	if s.life.storeFailed.Load() {
		return nil // every wait could be endless
	}
	if s.loop != nil {
		s.loop.halt(s.life.running)
	}
	s.life.stop(api.ErrStopped)
	s.life.background.Wait()
	if s.transport != nil {
		note("peer port", s.transport.Close())
	}
	for _, l := range []net.Listener{s.api, s.admin} {
		if l != nil {
			note("port", l.Close())
		}
	}
	if s.readViews != nil {
		select {
		case <-s.readViews.drained: // reads of a closed store would fail
		case <-time.After(s.cfg.StopWait):
			note("store", fmt.Errorf("left open, because views were still in use after %v", s.cfg.StopWait))
			return errors.Join(errs...)
		}
	}
	if s.recorder != nil {
		note("recording", s.recorder.Close(s.loop.err == nil || MustRejoin(s.loop.err)))
	}
	if s.largeValues != nil {
		s.largeValues.close()
	}
	if s.store != nil {
		note("store", s.store.Close())
	}
	if s.dir != nil {
		note("data directory", s.dir.close())
	}
	return errors.Join(errs...)
}
