package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
)

const (
	// serverWait bounds the start of the development server, which may include a build.
	serverWait = 5 * time.Minute
	// errorWait is the time that a development server gets to print the details of an error.
	errorWait = 2 * time.Second
)

// A lazyServer is the development server behind WORKER_URL. It is started only by the first request
// to that URL, because most tests run the Worker themselves and never need it.
type lazyServer struct {
	start func() // runs once
	ready chan struct{}
	stop  context.CancelFunc
	abort func() // ends the run

	// The output up to the server's first error, and the first lines after it. Both may be read
	// once the server is closed.
	output, details tail
	broken          atomic.Bool // the server has said that it cannot run the Worker

	mu      sync.Mutex
	started bool
	// These are set when ready is closed.
	server *worker.Server
	err    error
}

// newLazyServer returns a server that calls abort if it cannot start.
func (s *Search) newLazyServer(ctx context.Context, settings hook.Settings, abort func()) *lazyServer {
	ctx, stop := context.WithCancel(ctx)
	l := &lazyServer{ready: make(chan struct{}), stop: stop, abort: abort}
	l.start = func() {
		if l.err = s.startServer(ctx, settings, l); l.err != nil {
			l.err = fmt.Errorf("start the Worker for WORKER_URL: %w", l.err)
			defer abort()
		}
		close(l.ready)
	}
	return l
}

// startServer starts the development server of l, and waits until it is ready.
func (s *Search) startServer(ctx context.Context, settings hook.Settings, l *lazyServer) (err error) {
	if s.server.Args == nil {
		if s.server, err = worker.NewServerCommand(ctx, s.Serve, s.Progress); err != nil {
			return err
		}
		s.Progress(fmt.Sprintf("  The tests fetch WORKER_URL, so each run starts '%v'.", s.server))
	}

	scan := func(line string) {
		if ctx.Err() != nil { // what a server prints when it is stopped is unrelated to its error
			return
		}
		l.record(line)
	}
	if l.server, err = worker.StartServer(s.server, settings, nil, s.Output, scan); err != nil {
		return err
	}

	starting, cancel := context.WithTimeout(ctx, serverWait)
	defer cancel()
	if _, err = l.server.AwaitReady(starting); err != nil {
		l.server.Close()
		if l.broken.Load() {
			return l.brokenError()
		}
		return fmt.Errorf("%w\n\n%v\n\nName the right command with --serve", err, l.output)
	}
	return nil
}

// record keeps a line of the server's output. Nothing may displace the first error, because a
// failing wrangler can go on to print the stacks of all goroutines of esbuild.
func (l *lazyServer) record(line string) {
	if l.broken.Load() {
		if len(l.details) < maxTail {
			l.details.add(line)
		}
		return
	}
	l.output.add(line)
	if worker.FailedToStart(line) {
		l.broken.Store(true)
		time.AfterFunc(errorWait, l.abort)
	}
}

func (l *lazyServer) brokenError() error {
	return fmt.Errorf("the Worker does not build or start. Its server has printed:\n\n%v", slices.Concat(l.output, l.details))
}

// url implements worker.Upstream. The first call starts the server.
func (l *lazyServer) url(ctx context.Context) (*url.URL, error) {
	l.mu.Lock()
	if !l.started {
		l.started = true
		go l.start()
	}
	l.mu.Unlock()
	select {
	case <-l.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if l.err != nil {
		return nil, l.err
	}
	return l.server.URL(ctx)
}

// seal prevents the server from being started later. If it has already been started, seal waits
// until that start has succeeded or failed, and returns true.
func (l *lazyServer) seal() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.started {
		l.started = true
		l.err = errOver
		close(l.ready)
	}
	<-l.ready
	return !errors.Is(l.err, errOver)
}

// errOver is the error of a lazyServer that no test has used.
var errOver = errors.New("the run is over")

// finish returns the log of the server's hook, and whether the tests used the server. It returns an
// error if the server failed to start or has exited.
func (l *lazyServer) finish() (log hook.Log, started bool, err error) {
	if !l.seal() {
		return log, false, nil
	}
	if l.err != nil {
		return log, true, l.err
	}
	if l.broken.Load() { // wrangler listens before it has started the Worker
		l.server.Close()
		return log, true, l.brokenError()
	}
	log, err = l.server.Log()
	return log, true, cmp.Or(l.server.Err(), err)
}

func (l *lazyServer) close() {
	l.stop()
	if l.seal() && l.err == nil {
		l.server.Close()
	}
}
