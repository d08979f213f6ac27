// Package proxy stands between an application and hearsay.
//
// A [Proxy] serves `hearsay chaos run SCENARIO -- COMMAND`. It forwards the application's requests
// to real nodes, injects the faults named client.* into them, and records them as a
// consistency.History. Of the bodies it keeps only error messages, and salted hashes of small
// values.
//
// [Listen], [Forward], [Failure] and [ParseError] also serve `hearsay worker`. That command's
// DESIGN.md explains why it records and checks its calls by itself.
//
// As in the simulator, a machine is a node of the scenario, identified by its index.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/guard"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

const (
	// maxInFlight bounds the requests that a proxy handles at once. It rejects others with 503.
	maxInFlight = 4096
	// maxRecorded bounds the memory of the recorded requests, in bytes. Each counts as recordSize
	// plus its texts, so about 400,000 requests with short keys fit.
	maxRecorded = 128 << 20
	recordSize  = 300
	// maxError bounds the recorded message of an error, in bytes.
	maxError = 200
	// maxWait bounds the time that a request waits for its node, in addition to any injected delay.
	// A node that is running responds to every request well before that.
	maxWait = 10 * time.Minute
)

// Config configures a Proxy.
type Config struct {
	// Nodes has the URL of each node's client port, indexed by machine.
	Nodes []string
	// Home has the number of each node's region, indexed by machine.
	Home []int
	// Transport sends requests to the nodes. It must not add credentials, because the application
	// brings its own.
	Transport http.RoundTripper
	// Namespace has the ID and the title of the run's namespace, which is recorded without a name.
	Namespace []string
	// FirstAt is the time of the run at which the first request arrives, whenever that happens.
	// This sets the clock for Faults and for the recorded requests.
	FirstAt time.Duration
	// Faults are the faults of the run. The proxy injects those that are about clients.
	Faults []sim.Fault
	// CollectAfter is the least age at which nodes collect a tombstone or an expired value.
	CollectAfter time.Duration
	// Seed selects the requests that a fault affects.
	Seed uint64
}

// A Proxy has one port on the loopback interface for each node. The ports use plain HTTP, even if
// the nodes use TLS.
type Proxy struct {
	// URLs has the URL of each port, indexed by machine.
	URLs []string

	cfg      Config
	salt     maphash.Seed // keeps the readers of a history from guessing values
	servers  []*http.Server
	closed   context.Context // ends with Close
	close    context.CancelFunc
	inFlight chan struct{} // a semaphore with one element for each request in flight
	began    chan struct{} // closed by the first call of origin
	origin   func() time.Time

	mu       sync.Mutex
	requests []request // in the order in which they began
	total    uint64    // includes the requests that were not recorded
	room     int       // how many more bytes may be recorded
	used     []int     // by machine: its requests for keys, recorded or not, unless they were invalid
}

// Start starts a proxy. The caller must close it.
func Start(cfg Config) (*Proxy, error) {
	p := &Proxy{
		cfg:      cfg,
		salt:     maphash.MakeSeed(),
		inFlight: make(chan struct{}, maxInFlight),
		began:    make(chan struct{}),
		room:     maxRecorded,
		used:     make([]int, len(cfg.Nodes)),
	}
	p.origin = sync.OnceValue(func() time.Time {
		close(p.began)
		return time.Now().Add(-cfg.FirstAt)
	})
	p.closed, p.close = context.WithCancel(context.Background())
	for machine, node := range cfg.Nodes {
		if err := p.listen(machine, node); err != nil {
			p.Close()
			return nil, fmt.Errorf("start a proxy for %s: %w", node, err)
		}
	}
	return p, nil
}

func (p *Proxy) listen(machine int, node string) error {
	target, err := url.Parse(node)
	if err != nil {
		return err
	}
	serve := func(w http.ResponseWriter, r *http.Request) { p.serve(w, r, machine, target) }
	s, addr, err := Listen(0, guard.Policy{Kind: guard.Proxy}, http.HandlerFunc(serve))
	if err == nil {
		p.servers = append(p.servers, s)
		p.URLs = append(p.URLs, "http://"+addr)
	}
	return err
}

// Close closes all ports and ends all requests.
func (p *Proxy) Close() {
	p.close()
	for _, s := range p.servers {
		s.Close()
	}
}

// recorded returns the recorded requests in the order in which they began, and the number of later
// ones for which there was no room. A request that is still in flight is listed as having had no
// response.
func (p *Proxy) recorded() (recorded []request, omitted uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests), p.total - uint64(len(p.requests))
}

// Began returns a channel that is closed when the first request arrives.
func (p *Proxy) Began() <-chan struct{} { return p.began }

// Origin returns the moment at which the run's clock was zero. If no request has arrived yet, it
// starts that clock as if the first one had just done so.
func (p *Proxy) Origin() time.Time { return p.origin() }

func (p *Proxy) now() time.Duration { return time.Since(p.origin()) }

// An exchange is one request on its way through the proxy. It is the transport that Forward uses
// for that request.
type exchange struct {
	proxy  *Proxy
	number uint64 // the position among all requests
	call   request
	// ctx is the context of the request to the node. For a write it outlives the client, so that
	// the proxy learns the version of a write that the client has given up on.
	ctx     context.Context
	failure Failure
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request, machine int, target *url.URL) {
	select {
	case p.inFlight <- struct{}{}:
		defer func() { <-p.inFlight }()
	default:
		reason := fmt.Sprintf("The proxy of 'hearsay chaos run' already has %d requests in flight. Please try again.", cap(p.inFlight))
		api.WriteError(w, api.PrepareError(w, r, nil, &kv.Error{Status: http.StatusServiceUnavailable, Reason: reason}))
		return
	}
	e := p.begin(parseRequest(r), machine)
	if e.call.Kind == consistency.Put && e.call.target == oneKey {
		e.call.Hash, e.call.Integer = hashValue(r, p.salt)
	}
	parent := r.Context()
	if e.call.Kind.IsWrite() {
		parent = p.closed
	}
	var cancel context.CancelFunc
	e.ctx, cancel = context.WithTimeout(parent, e.failure.Delay+maxWait)
	defer cancel()
	if err := Forward(w, r, target, e); err != nil {
		p.fail(w, err)
	}
}

// begin records a request as one without a response, and decides which faults it gets.
func (p *Proxy) begin(call request, machine int) *exchange {
	if slices.Contains(p.cfg.Namespace, call.namespace) {
		call.namespace = ""
	}
	// The texts are parts of the request's header, which must not stay in memory with them.
	call.namespace = strings.Clone(call.namespace)
	call.Key = strings.Clone(call.Key)
	call.Node = uint32(machine)
	call.Outcome = unanswered(call.Kind)
	call.Refusal = node.ErrNoResponse

	p.mu.Lock()
	defer p.mu.Unlock()
	call.Invoked = p.now()
	call.Returned = call.Invoked
	e := &exchange{proxy: p, number: p.total, call: call}
	e.failure, e.call.faults = p.cfg.failure(&e.call, e.number)
	p.total++
	if call.target != noKey {
		p.used[machine]++
	}
	// Once the room is used up it stays negative, so the recorded requests are always the first
	// ones.
	p.room -= recordSize + len(call.namespace) + len(call.Key) + len(call.session)
	if p.room >= 0 {
		p.requests = append(p.requests, e.call)
	}
	return e
}

// unanswered returns the outcome of a request that may have reached its node, but got no response.
func unanswered(kind consistency.Kind) consistency.Outcome {
	if kind.IsWrite() {
		return consistency.Info
	}
	return consistency.Fail
}

// end records the result of e. It must be called before the client gets the response, so that the
// client's next request begins later.
func (e *exchange) end(outcome consistency.Outcome, err error) {
	p := e.proxy
	e.call.Returned = p.now()
	e.call.Outcome = outcome
	e.call.Refusal = ""
	if err != nil {
		e.call.Refusal = node.Refusal(fmt.Sprintf("%.*s", maxError, node.RefusalOf(err)))
	}
	if outcome == consistency.Fail {
		e.call.Version = store.Version{} // the application has not seen it
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.call.invalid != nil && e.call.target != noKey {
		p.used[e.call.Node]--
	}
	if e.number < uint64(len(p.requests)) {
		p.requests[e.number] = e.call
		p.room -= len(e.call.Refusal)
		if e.call.invalid != nil {
			p.room -= len(e.call.invalid.Reason)
		}
	}
}

// RoundTrip implements http.RoundTripper. It sends r to the node with the faults injected, and
// records the result.
func (e *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	var resp *http.Response
	var refusal *kv.Error
	sent := false
	err := e.failure.Around(e.ctx, func() (err error) {
		resp, err = e.proxy.cfg.Transport.RoundTrip(r.WithContext(e.ctx))
		dial, failed := errors.AsType[*net.OpError](err)
		sent = !failed || dial.Op != "dial"
		if err != nil {
			return err
		}
		refusal = parseResponse(&e.call, resp)
		if refusal != nil {
			return refusal
		}
		return nil
	})
	if errors.Is(err, errLostResponse) {
		e.call.faults = append(slices.Clone(e.call.faults), fault.ClientLostResponse{}.Kind().Name)
	}

	switch {
	case !sent:
		e.end(consistency.Fail, errNotSent(err))
	case refusal != nil && refusal.Status < http.StatusInternalServerError:
		if refusal.Status != http.StatusTooManyRequests {
			e.call.invalid = &kv.Error{Status: refusal.Status, Code: refusal.Code, Reason: fmt.Sprintf("%.*s", maxError, refusal.Reason)}
		}
		e.end(consistency.Fail, causeOf(resp, refusal))
	case refusal != nil:
		e.end(unanswered(e.call.Kind), causeOf(resp, refusal))
	case r.Context().Err() != nil:
		e.end(unanswered(e.call.Kind), errGaveUp)
	case errors.Is(err, errLostResponse):
		e.end(consistency.Info, err)
	case err != nil:
		e.end(unanswered(e.call.Kind), node.ErrConnectionLost)
	default:
		e.end(consistency.OK, nil)
	}

	switch {
	case err == nil, refusal != nil && !hasOwnReason(resp):
		return resp, nil
	case refusal != nil:
		err = &ownReason{refusal: refusal, header: resp.Header}
	}
	if resp != nil {
		resp.Body.Close()
	}
	return nil, err
}

const errGaveUp node.Refusal = "the application gave up waiting"

// causeOf returns the cause that resp names, or else the message of its error.
func causeOf(resp *http.Response, refusal *kv.Error) node.Refusal {
	return cmp.Or(node.RefusalWithCode(resp.Header.Get(api.HeaderRefusal)), node.Refusal(refusal.Reason))
}

// errNotSent returns the reason to record for a request that err kept from reaching its node.
func errNotSent(err error) error {
	switch {
	case errors.Is(err, context.Canceled):
		return errGaveUp
	case errors.As(err, new(*net.OpError)):
		return node.ErrDown
	}
	return err
}

// An ownReason is an error response of a node that has its message in the status line.
type ownReason struct {
	refusal *kv.Error
	header  http.Header
}

func (e *ownReason) Error() string { return e.refusal.Reason }

// fail ends a request for which there is no response to pass on. If the node is down, the client's
// connection is reset, which is as close as a proxy can come to refusing it.
func (p *Proxy) fail(w http.ResponseWriter, err error) {
	if e, ok := errors.AsType[*ownReason](err); ok {
		maps.Copy(w.Header(), e.header)
		api.WriteError(w, e.refusal)
		return
	}
	conn, _, hijackErr := http.NewResponseController(w).Hijack()
	if hijackErr != nil {
		panic(http.ErrAbortHandler) // closes the connection
	}
	defer conn.Close()
	if s, ok := errors.AsType[silence](err); ok {
		stop := context.AfterFunc(p.closed, func() { conn.Close() })
		defer stop()
		conn.SetDeadline(p.origin().Add(s.until))
		_, _ = io.Copy(io.Discard, conn) // ends when the client gives up or the fault ends
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // makes Close send a reset; it fails only if the connection is already closed
	}
}
