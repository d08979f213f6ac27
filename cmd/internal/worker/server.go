package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker/hook"
)

const (
	// attachPoll is how often AwaitReady reads the hook's log.
	attachPoll = 20 * time.Millisecond
	// attachWait is how long AwaitReady waits for a listening server to start a Worker by itself.
	// AwaitReady then sends it requests, because some frameworks start their Worker only on the
	// first request.
	attachWait = 3 * time.Second
	// probeWait is how long the server may take to respond to one of those requests without an
	// error.
	probeWait = 2 * time.Minute
)

// A Server is a development server of the project, such as 'wrangler dev', that runs under a hook.
type Server struct {
	command command.Line
	hook    *hook.Hook
	stop    context.CancelFunc

	url   atomic.Pointer[url.URL]
	found chan struct{} // closed when url is set
	once  sync.Once

	exited chan struct{}
	err    error // why the command exited; valid once exited is closed
}

// StartServer runs the command c with a hook. The server's URL is address or, if that is nil, the
// first local URL that the command prints. The arguments out and line receive the command's output,
// as in command.Line.Run. The caller must close the server.
func StartServer(c command.Line, settings hook.Settings, address *url.URL, out io.Writer, line func(string)) (*Server, error) {
	h, err := hook.Install(settings)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &Server{command: c, hook: h, stop: stop, found: make(chan struct{}), exited: make(chan struct{})}
	if address != nil {
		s.setURL(address)
	}
	scan := func(text string) {
		line(text)
		if address == nil {
			s.scan(text)
		}
	}
	c.Env = append([]string{h.Env()}, c.Env...)
	go func() {
		defer close(s.exited)
		err := c.Run(ctx, out, scan)
		s.err = fmt.Errorf("'%v' has ended: %w", c, cmp.Or(err, errors.New("exit status 0")))
	}()
	return s, nil
}

var (
	// announcedURL matches the lines with which wrangler, Vite and most other servers say where
	// they listen. It also matches a line that begins with a URL. It does not match a URL in
	// quotes, which is how wrangler prints the values of variables.
	announcedURL = regexp.MustCompile(`(?i)(?:^|\b(?:ready|local|listening|running|started|serving|server)\b[^"']*?)\s*` +
		`(https?://(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):\d+)`)
	otherService = regexp.MustCompile(`(?i)debug|inspect|explorer|devtools`)
)

// scan looks for the server's URL in a line of its output.
func (s *Server) scan(line string) {
	m := announcedURL.FindStringSubmatch(line)
	if m == nil || otherService.MatchString(line) {
		return
	}
	// If a script starts several servers, prefer wrangler's, which prints "Ready on", because that
	// one runs the Worker.
	if u, err := url.Parse(m[1]); err == nil && (s.url.Load() == nil || strings.Contains(line, "Ready on")) {
		s.setURL(u)
	}
}

func (s *Server) setURL(u *url.URL) {
	s.url.Store(u)
	s.once.Do(func() { close(s.found) })
}

// URL is an Upstream. It waits until the server has printed its URL.
func (s *Server) URL(ctx context.Context) (*url.URL, error) {
	select {
	case <-s.found:
		return s.url.Load(), nil
	case <-s.exited:
		return nil, s.Err()
	case <-ctx.Done():
		return nil, fmt.Errorf("'%v' has not printed its URL: %w", s.command, ctx.Err())
	}
}

// AwaitReady returns the hook's log once the server listens and the hook has attached to a Worker.
// It fails if the server runs without the hook, because its KV calls would then stay in Miniflare.
func (s *Server) AwaitReady(ctx context.Context) (hook.Log, error) {
	var listeningSince, lastProbe time.Time
	tick := time.Tick(attachPoll)
	for {
		log, err := s.hook.Log()
		if err != nil {
			return log, err
		}
		switch u := s.url.Load(); {
		case log.Failure != "":
			return log, log.Err()
		case u == nil || !accepts(ctx, u): // the server does not listen yet
		case log.Attached:
			return log, nil
		case listeningSince.IsZero():
			listeningSince = time.Now()
			lastProbe = listeningSince
		case time.Since(lastProbe) > attachWait:
			if responds(ctx, u) || time.Since(listeningSince) > probeWait {
				if log, err = s.hook.Log(); err != nil {
					return log, err
				}
				return log, cmp.Or(ctx.Err(), log.Err())
			}
			lastProbe = time.Now()
		}
		select {
		case <-tick:
		case <-s.exited:
			return log, s.Err()
		case <-ctx.Done():
			return log, fmt.Errorf("'%v' is not ready: %w", s.command, ctx.Err())
		}
	}
}

// accepts reports whether the server at u accepts connections.
func accepts(ctx context.Context, u *url.URL) bool {
	conn, err := dialLeniently(ctx, "tcp", u.Host)
	if err != nil {
		return false
	}
	conn.Close()
	return true
}

// responds sends a request to the server, and reports whether the server has finished starting. A
// status of 500 or above means that it has not; Nuxt, for example, responds with 503 while it
// starts.
func responds(ctx context.Context, u *url.URL) bool {
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	r := &http.Request{Method: http.MethodGet, URL: u, Header: http.Header{"Accept": {"text/html"}}}
	response, err := toUpstream.RoundTrip(r.WithContext(ctx))
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode < http.StatusInternalServerError
}

// Log returns what the server's hook has recorded so far.
func (s *Server) Log() (hook.Log, error) { return s.hook.Log() }

var startFailure = regexp.MustCompile(`\[ERROR\] .*(Build failed with \d+ error|Failed to build|The Workers runtime failed to start)`)

// FailedToStart reports whether a line of wrangler's output says that the Worker cannot be built or
// started. wrangler then keeps running, and waits for a file to change.
func FailedToStart(line string) bool { return startFailure.MatchString(line) }

// Exited returns a channel that is closed when the command has ended.
func (s *Server) Exited() <-chan struct{} { return s.exited }

// Err says why the command has ended. It returns nil while the command runs.
func (s *Server) Err() error {
	select {
	case <-s.exited:
	default:
		return nil
	}
	if log, err := s.hook.Log(); err == nil && log.Failure != "" {
		return log.Err()
	}
	return s.err
}

// Close ends the command and all its descendants.
func (s *Server) Close() {
	s.stop()
	<-s.exited
	s.hook.Remove()
}
