package worker

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/migrate"
	"hearsay/cmd/internal/proxy"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/guard"
	"hearsay/store"
)

const (
	// closeWait is the time that calls in flight get when a gateway closes.
	closeWait = 5 * time.Second
	// maxStorages bounds the storage directories of one gateway. A test runner uses one for each
	// file or test.
	maxStorages = 100_000
	// writeLocks is the number of locks among which the keys are divided.
	writeLocks = 64
)

// Options configure a Gateway.
type Options struct {
	Store  Store
	Limits Limits
	// Observe is called for every KV call, and returns the fault to inject into it, or nil. The
	// fault is ignored if the call was made outside a request. Observe may be nil.
	Observe func(*Call) fault.Spec
	// Ended is called when a request has ended. It may be nil.
	Ended func(*Request, Outcome)
	// Effect is called for each Effect, before any KV call that the request makes later. It may be
	// nil.
	Effect func(Effect)
	// Report is called for each anomaly, before the Worker gets the result of the KV call that
	// caused it. It is never called concurrently.
	Report func(Anomaly)
}

// A Gateway is the HTTP server that receives the KV calls of a command which runs with a hook.Hook.
type Gateway struct {
	opt     Options
	addr    string
	secret  string
	project project
	server  *http.Server
	tickets *tickets
	calls   atomic.Int64

	// writing serializes the writes to a key, so that the gateway knows which entry each of them
	// replaces.
	writing  [writeLocks]sync.Mutex
	lockSeed maphash.Seed // for the hash that selects a key's lock

	opening sync.Mutex // guards storages
	// storages has the keys of each storage directory that are still to be copied from Miniflare.
	storages map[string]migrate.State

	mu      sync.Mutex // guards the fields below, and serializes the calls of Options.Report
	history *history
	limiter limiter
	log     hook.Log
}

// NewGateway starts a Gateway on a free local port, for the project in the current directory. The
// caller closes it.
func NewGateway(opt Options) (*Gateway, error) {
	project, err := findProject()
	if err != nil {
		return nil, err
	}
	g := &Gateway{
		opt:      opt,
		secret:   rand.Text(),
		project:  project,
		tickets:  newTickets("hearsay-" + rand.Text() + ":"),
		lockSeed: maphash.MakeSeed(),
		storages: make(map[string]migrate.State),
		history:  newHistory(opt.Report),
		limiter:  newLimiter(opt.Limits),
	}
	g.server, g.addr, err = proxy.Listen(0, guard.Policy{Authenticate: g.requireSecret}, http.HandlerFunc(g.serveHTTP))
	return g, err
}

// requireSecret refuses requests that do not come from the hook of this run, without reading their
// bodies.
func (g *Gateway) requireSecret(next http.Handler) http.Handler {
	want := []byte("Bearer " + g.secret)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), want) != 1 {
			w.Header().Set("WWW-Authenticate", "Bearer")
			api.WriteError(w, &kv.Error{
				Status: http.StatusUnauthorized,
				Code:   kv.CodeAuthentication,
				Reason: "This port serves only the command that 'hearsay worker' has started. Use one of the URLs that it printed.",
			})
			return
		}
		next.ServeHTTP(w, r)
	})
}

// HookSettings returns the settings with which a hook sends its KV calls to g.
func (g *Gateway) HookSettings() hook.Settings {
	return hook.Settings{
		Gateway:    g.addr,
		Secret:     g.secret,
		Reserved:   g.tickets.reserved,
		SettlePath: SettlePath,
		Locations:  locations,
		Outcomes:   g.opt.Observe != nil || g.opt.Ended != nil,
		Trace:      g.opt.Effect != nil,
	}
}

// Calls returns the number of KV calls that have reached g.
func (g *Gateway) Calls() int { return int(g.calls.Load()) }

// Log returns the source maps that the hook has sent to g, because workerd cannot write to the
// hook's own log.
func (g *Gateway) Log() (log hook.Log) {
	g.locked(func() { log.Merge(g.log) })
	return log
}

// Close stops g. No callback of its options is called afterwards, unless a call is stuck for
// several seconds.
func (g *Gateway) Close() {
	g.tickets.close()
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	if g.server.Shutdown(ctx) != nil {
		g.server.Close()
	}
}

func (g *Gateway) serveHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	if r.URL.Path == "/"+g.tickets.reserved {
		err = g.serveMessage(r)
	} else {
		err = g.serveCall(w, r)
	}
	if err == nil {
		return
	}
	refusal, ok := errors.AsType[*kv.Error](err)
	if !ok {
		refusal = &kv.Error{Status: http.StatusServiceUnavailable, Reason: "hearsay: " + err.Error()}
	}
	api.WriteError(w, api.PrepareError(w, r, nil, refusal))
}

// A message is a notification from the hook's scripts. Exactly one of Call, End, Effects, Script
// and Action is set: Call announces a KV call, End says that a request has ended, and Action asks
// for an action such as Settle.
type message struct {
	Call *announcement
	End  *struct {
		Request *Request
		Outcome Outcome
	}
	Effects []Effect
	Script  *hook.Script
	Action  Action
	// Storages lists the storage directories to which Action applies. It is ignored if the message
	// was sent through a KV binding, whose own directory is used instead.
	Storages []string
	// Namespaces lists the ids of the sender's namespaces. A KV binding has them in a header.
	Namespaces []string
}

// maxMessage bounds a message, in bytes.
const maxMessage = 16 << 20

// decodeBody reads a JSON body of at most limit bytes into v.
func decodeBody(r *http.Request, limit int64, v any) error {
	err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, limit)).Decode(v)
	if errors.As(err, new(*http.MaxBytesError)) {
		return fmt.Errorf("the body is longer than %d bytes", limit)
	}
	return err
}

func (g *Gateway) serveMessage(r *http.Request) error {
	var m message
	if err := decodeBody(r, maxMessage, &m); err != nil {
		return fmt.Errorf("read a message of the hook: %w", err)
	}
	switch {
	case m.Call != nil:
		g.tickets.announce(m.Call)
	case m.End != nil && m.End.Request != nil:
		g.locked(func() { g.history.end(m.End.Request, m.End.Outcome.String()) })
		if g.opt.Ended != nil {
			g.opt.Ended(m.End.Request, m.End.Outcome)
		}
	case m.Effects != nil:
		for _, e := range m.Effects {
			if e.Request != nil && g.opt.Effect != nil {
				g.opt.Effect(e)
			}
		}
	case m.Script != nil:
		g.locked(func() { g.log.AddScript(*m.Script) })
	default:
		if storage := unescapeHeader(r, headerStorage); storage != "" {
			m.Storages = []string{storage}
			m.Namespaces = strings.Split(unescapeHeader(r, headerNamespaces), "\x00")
		}
		return g.apply(r.Context(), m.Action, m.Storages, m.Namespaces...)
	}
	return nil
}

// Settle has the effect of waiting for a minute, in all storage directories.
func (g *Gateway) Settle(ctx context.Context) error { return g.apply(ctx, Settle, nil) }

// apply performs the action a on the given storage directories, or on all known directories if the
// list is empty. The action also applies to the local keys of the namespaces with the given ids.
func (g *Gateway) apply(ctx context.Context, a Action, storages []string, ids ...string) error {
	if len(storages) == 0 {
		g.opening.Lock()
		storages = slices.Collect(maps.Keys(g.storages))
		g.opening.Unlock()
	}
	for _, storage := range storages {
		if err := g.open(ctx, storage, ids...); err != nil {
			return err
		}
		if err := g.opt.Store.Apply(ctx, a, storage); err != nil {
			return err
		}
		if a == Settle {
			g.locked(func() { g.limiter.settle(storage) })
		}
	}
	return nil
}

// open copies the keys that Miniflare has in a directory to the store, once. The Worker therefore
// starts with the data that it would have had without hearsay. The directory does not reveal every
// id, so such a namespace is copied when its id is among ids.
func (g *Gateway) open(ctx context.Context, storage string, ids ...string) error {
	g.opening.Lock()
	defer g.opening.Unlock()
	ctx = context.WithoutCancel(ctx)
	state, isOpen := g.storages[storage]
	if !isOpen {
		if len(g.storages) == maxStorages {
			return fmt.Errorf("the command has started Miniflare more than %d times; run fewer tests at once", maxStorages)
		}
		state = g.readState(ctx, storage)
		g.storages[storage] = state
		ids = slices.Concat(state.Directories, ids)
	}
	for _, id := range ids {
		if ws := state.Take(id); ws != nil {
			if err := g.opt.Store.Seed(ctx, storage, id, ws); err != nil {
				return fmt.Errorf("copy the namespace %s from %s: %w", id, storage, err)
			}
		}
	}
	return nil
}

// readState returns the keys that Miniflare has in a storage directory, or reports why it cannot.
func (g *Gateway) readState(ctx context.Context, storage string) migrate.State {
	dir := "" // see Call.Storage
	if i := strings.LastIndexByte(storage, '#'); i >= 0 {
		dir = storage[:i]
	}
	state, err := g.project.readState(ctx, dir)
	if err != nil {
		g.locked(func() {
			g.opt.Report(Anomaly{
				Kind: Gap,
				Text: fmt.Sprintf("The Worker starts without the keys of wrangler's local state, which cannot be read: %v", err),
			})
		})
	}
	return state
}

// locked calls f while it holds g.mu.
func (g *Gateway) locked(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

// serveCall responds to a KV call, unless a limit or an injected fault makes it fail.
func (g *Gateway) serveCall(w http.ResponseWriter, r *http.Request) error {
	c, announced, err := g.tickets.redeem(r)
	if err != nil {
		return err
	}
	g.calls.Add(1)
	if err := g.open(r.Context(), c.Storage, c.Namespace); err != nil {
		return err
	}

	var spec fault.Spec
	if g.opt.Observe != nil {
		f := g.opt.Observe(c)
		if c.Request != nil {
			spec = f
		}
	}
	g.locked(func() {
		g.history.begin(c, announced.Untraced)
		err = g.limiter.admit(c, g.history)
		if err == nil && spec != nil {
			g.history.inject(c, spec)
		}
	})
	if err != nil {
		return err
	}

	serve := g.read
	if c.Op.Writes() {
		serve = g.write
	}
	out := &response{header: make(http.Header)}
	attempt := func() error {
		if err := serve(out, r, c); err != nil {
			return err
		}
		return out.err(c)
	}
	if err := failureOf(spec).Around(r.Context(), attempt); err != nil {
		return err
	}

	maps.Copy(w.Header(), out.header)
	w.WriteHeader(cmp.Or(out.status, http.StatusOK))
	_, _ = out.body.WriteTo(w) // only the connection can fail
	return nil
}

// read passes a get or a list to the store, and records what the Worker has seen.
func (g *Gateway) read(out *response, r *http.Request, c *Call) error {
	reads, err := g.opt.Store.Serve(out, r, c)
	if err != nil || out.err(c) != nil {
		return err
	}
	var page struct{ Keys []struct{} }
	empty := c.Op == List && json.Unmarshal(out.body.Bytes(), &page) == nil && len(page.Keys) == 0
	g.locked(func() { g.history.read(c, reads, empty) })
	return nil
}

// write passes a put or a delete to the store, and records which entry it has replaced.
func (g *Gateway) write(out *response, r *http.Request, c *Call) error {
	// The value may be a stream that waits for another call, so it is read before the lock is
	// taken.
	value, err := io.ReadAll(io.LimitReader(r.Body, kv.MaxValue+1))
	if err != nil {
		return fmt.Errorf("read the value: %w", err)
	}
	r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(value), r.Body))

	key := c.Keys[0]
	lock := &g.writing[maphash.String(g.lockSeed, key)%writeLocks]
	lock.Lock()
	defer lock.Unlock()

	replaced, err := g.opt.Store.Newest(c, key)
	if err != nil {
		return err
	}
	g.locked(func() { err = g.limiter.admitWrite(c, replaced, g.history) })
	if err != nil {
		return err
	}
	if _, err := g.opt.Store.Serve(out, r, c); err != nil || out.err(c) != nil {
		return err
	}

	version, err := store.ParseVersion(out.header.Get(api.HeaderVersion))
	if err != nil {
		return fmt.Errorf("read the version of a write: %w", err)
	}
	written := &store.Entry{Version: version, Value: value, Tombstone: c.Op == Delete}
	if metadata := r.Header.Get("CF-KV-Metadata"); metadata != "" {
		written.Metadata = []byte(metadata)
	}
	g.locked(func() { g.history.write(c, replaced, written) })
	return nil
}

// A response is a store's response in memory. The gateway examines it before the Worker gets it.
type response struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (r *response) Header() http.Header         { return r.header }
func (r *response) WriteHeader(status int)      { r.status = status }
func (r *response) Write(p []byte) (int, error) { return r.body.Write(p) }

// err returns the error with which the store refused the call c, or nil if the call succeeded. A
// missing key is not an error.
func (r *response) err(c *Call) error {
	if r.status < http.StatusBadRequest || (r.status == http.StatusNotFound && c.Op == Get) {
		return nil
	}
	return proxy.ParseError(r.status, r.body.Bytes())
}
