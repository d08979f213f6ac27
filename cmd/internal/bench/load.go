// Package bench measures a cluster under a fixed rate of requests.
//
// Requests are sent when they are due, whether or not earlier ones were
// answered, and their latency counts from then. So a node that hangs shows in
// every request that it holds up (Tene, "How NOT to Measure Latency", 2013).
package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Config describes the requests.
type Config struct {
	Nodes     []string      // URLs of client ports, asked in turn
	Namespace string        // id or title
	Rate      float64       // requests a second, over all nodes
	For       time.Duration // how long
	Puts      float64       // share of puts; the others are gets
	Keys      int
	// Skew is the exponent of Zipf's distribution of keys, above 1. 0 makes all
	// keys equally likely.
	Skew float64
	Size int    // of values, in bytes
	Ack  string // level of the puts, as in the header Hearsay-Write
	// MaxPending bounds the requests without an answer. A request that is due
	// beyond that is not sent, and counts as an error.
	MaxPending int
	Timeout    time.Duration // of a request
	Seed       uint64
}

// validate returns an error that says how to mend the first wrong field.
func (c Config) validate() error {
	switch {
	case len(c.Nodes) == 0:
		return errors.New("no nodes to ask")
	case !(c.Rate >= 0.1 && c.Rate <= 1e6):
		return fmt.Errorf("the rate is %v a second, want 0.1 to 1000000", c.Rate)
	case c.For < time.Second || c.For > 24*time.Hour:
		return fmt.Errorf("the load lasts %v, want 1s to 24h", c.For)
	case !(c.Puts >= 0 && c.Puts <= 1):
		return fmt.Errorf("the share of puts is %v, want 0 to 1", c.Puts)
	case c.Keys < 1 || c.Keys > 1e9:
		return fmt.Errorf("there are %d keys, want 1 to 1000000000", c.Keys)
	case c.Skew != 0 && !(c.Skew > 1 && c.Skew <= 10):
		return fmt.Errorf("the skew is %v, want 0 for none, or more than 1 and at most 10", c.Skew)
	case c.Size < 0 || c.Size > 25<<20:
		return fmt.Errorf("values have %d bytes, want 0 to 26214400", c.Size)
	}
	return nil
}

// maxLatency is the longest that is measured, in microseconds.
const maxLatency = int64(time.Hour / time.Microsecond)

// Latencies are those of one kind of requests. Times are in microseconds.
type Latencies struct {
	*hdrhistogram.Histogram
	Errors  uint64
	Reasons map[string]uint64 // of errors
}

func newLatencies() *Latencies {
	return &Latencies{hdrhistogram.New(1, maxLatency, 3), 0, make(map[string]uint64)}
}

// maxReasons bounds Reasons.
const maxReasons = 20

func (l *Latencies) add(took time.Duration, err error) {
	if err == nil {
		_ = l.RecordValue(min(max(took.Microseconds(), 1), maxLatency)) // it is in range
		return
	}
	l.Errors++
	if _, known := l.Reasons[err.Error()]; known || len(l.Reasons) < maxReasons {
		l.Reasons[err.Error()]++
	}
}

// A Result is what was measured.
type Result struct {
	Gets, Puts *Latencies
	NoKey      uint64 // gets that were answered without a value
	Downgraded uint64 // puts that asked for their region and were acknowledged local
	Took       time.Duration
}

// A Second sums up the requests that were answered in it.
type Second struct {
	Answered, Errors uint64
	P50, P99         time.Duration // of the answered ones
}

// Run sends the requests. Progress is called after each second, and may be nil.
// After the end of ctx it returns what was measured until then. It fails only if c is invalid.
func Run(ctx context.Context, c Config, progress func(Second)) (*Result, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	client := NewClient(c.Namespace, c.MaxPending)
	defer client.Close()
	return run(ctx, c, client, progress), nil
}

func run(ctx context.Context, c Config, client *Client, progress func(Second)) *Result {
	g := &generator{
		Config: c, client: client, progress: progress, pending: make(chan struct{}, c.MaxPending),
		result: Result{Gets: newLatencies(), Puts: newLatencies()}, second: newLatencies(),
	}
	ctx, stop := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { g.everySecond(ctx) })
	g.run(ctx)
	stop()
	reporter.Wait()
	return &g.result
}

type generator struct {
	Config
	client   *Client
	progress func(Second)
	pending  chan struct{} // one slot for each request without an answer

	mu     sync.Mutex
	result Result
	second *Latencies // of the present second
}

// ErrNoNamespace is among the Reasons if a node lacks the namespace.
var ErrNoNamespace = errors.New("no such namespace")

var (
	errNotSent    = errors.New("not sent: too many requests are pending")
	errNoKey      = errors.New("no such key")        // counts as an answer
	errDowngraded = errors.New("acknowledged local") // counts as an answer
	errNotANode   = errors.New("the response is not from the client port of a node")
)

func (g *generator) run(ctx context.Context) {
	random := rand.New(rand.NewPCG(g.Seed, 0))
	nextKey := func() uint64 { return random.Uint64N(uint64(g.Keys)) }
	if g.Skew > 0 {
		nextKey = rand.NewZipf(random, g.Skew, 1, uint64(g.Keys-1)).Uint64
	}
	value := bytes.Repeat([]byte("v"), g.Size)
	start := time.Now()
	var requests sync.WaitGroup
	for n := 0; ; n++ {
		due := start.Add(time.Duration(float64(n) / g.Rate * float64(time.Second)))
		if due.Sub(start) >= g.For || !SleepUntil(ctx, due) {
			break
		}
		key := nextKey()
		put := random.Float64() < g.Puts
		select {
		case g.pending <- struct{}{}:
		default:
			g.note(put, 0, errNotSent)
			continue
		}
		requests.Go(func() {
			err := g.request(ctx, g.Nodes[n%len(g.Nodes)], "key-"+strconv.FormatUint(key, 10), put, value)
			if ctx.Err() == nil { // an interruption is no error of the node
				g.note(put, time.Since(due), err)
			}
			<-g.pending
		})
	}
	SleepUntil(ctx, start.Add(g.For)) // or a low rate would seem higher
	requests.Wait()
	g.result.Took = time.Since(start)
}

// SleepUntil waits until a request is due, and reports whether ctx still lasts.
func SleepUntil(ctx context.Context, at time.Time) bool {
	if wait := time.Until(at); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// request returns an error for any answer but a value or an acknowledgement.
func (g *generator) request(ctx context.Context, node, key string, put bool, value []byte) error {
	r := Request{Method: http.MethodGet, Node: node, Key: key, Ack: g.Ack, Timeout: g.Timeout}
	if put {
		r.Method, r.Value = http.MethodPut, value
	}
	var body head
	answer, err := g.client.Do(ctx, r, &body)
	if err != nil {
		return err
	}
	switch notFound := answer.StatusCode == http.StatusNotFound; {
	case (notFound || answer.StatusCode == http.StatusOK) && answer.Header.Get("Hearsay-Node") == "":
		return errNotANode
	case put && answer.Header.Get("Hearsay-Consistency") == "local" && g.Ack != "local":
		return errDowngraded
	case answer.StatusCode == http.StatusOK:
		return nil
	case notFound && bytes.Contains(body, []byte(codeNoNamespace)):
		return ErrNoNamespace
	case notFound && !put:
		return errNoKey
	}
	return errors.New(answer.Status)
}

// codeNoNamespace tells a missing namespace from a missing key. Both have the status 404.
const codeNoNamespace = `"code":10013`

// A head keeps the beginning of an answer, which is enough for the code of an error.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), 128-len(*h))]...)
	return len(p), nil
}

func (g *generator) note(put bool, took time.Duration, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	of := g.result.Gets
	if put {
		of = g.result.Puts
	}
	switch {
	case errors.Is(err, errNoKey):
		g.result.NoKey++
		err = nil
	case errors.Is(err, errDowngraded):
		g.result.Downgraded++
		err = nil
	}
	of.add(took, err)
	g.second.add(took, err)
}

func (g *generator) everySecond(ctx context.Context) {
	for tick := time.Tick(time.Second); ; {
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
		g.mu.Lock()
		s := Second{uint64(g.second.TotalCount()), g.second.Errors, g.second.Quantile(50), g.second.Quantile(99)}
		g.second = newLatencies()
		g.mu.Unlock()
		if g.progress != nil {
			g.progress(s)
		}
	}
}

// Quantile returns a latency that percent of the answered requests did not
// exceed.
func (l *Latencies) Quantile(percent float64) time.Duration {
	return time.Duration(l.ValueAtQuantile(percent)) * time.Microsecond
}
