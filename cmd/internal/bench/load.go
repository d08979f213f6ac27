// Package bench measures the latency of a cluster under a fixed request rate.
//
// Each request is sent when it is due, whether or not earlier requests have completed, and its
// latency is measured from that time. A node that stalls therefore shows up in every request that
// it delays, which avoids coordinated omission (Tene, "How NOT to Measure Latency", 2013).
package bench

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"hearsay/node/client"
	"hearsay/node/kv"
)

// Config describes the load.
type Config struct {
	// Nodes has the URLs of client ports. Requests go to them in turn.
	Nodes []string
	// Token is the secret of a token, and TLS configures https. Both are optional.
	Token string
	TLS   *tls.Config
	// Namespace is an id or a title.
	Namespace string
	// Rate is the number of requests per second over all nodes, and For is how long to send them.
	Rate float64
	For  time.Duration
	// Puts is the fraction of requests that are puts. The others are gets.
	Puts float64
	// Keys is the number of distinct keys.
	Keys int
	// Skew is the exponent of the Zipf distribution of keys, which must be above 1. If it is 0, all
	// keys are equally likely.
	Skew float64
	// Size is the length of each value in bytes.
	Size int
	// Level is the level that the puts wait for.
	Level client.Level
	// MaxPending bounds the number of requests in flight. A request that is due while the limit is
	// reached is not sent, and counts as an error.
	MaxPending int
	// Timeout bounds each request.
	Timeout time.Duration
	// Seed determines the sequence of keys and operations.
	Seed uint64
}

// The limits of a Config.
const (
	minRate = 0.1 // requests per second
	maxRate = 1_000_000
	maxKeys = 1_000_000_000
	maxSkew = 10
)

// validate returns an error for the first invalid field. The conditions on floating-point numbers
// are negated so that NaN fails them.
func (c Config) validate() error {
	switch {
	case len(c.Nodes) == 0:
		return errors.New("there are no nodes to send requests to")
	case !(c.Rate >= minRate && c.Rate <= maxRate):
		return fmt.Errorf("the rate is %v per second, want %v to %d", c.Rate, minRate, maxRate)
	case c.For < time.Second || c.For > 24*time.Hour:
		return fmt.Errorf("the load lasts %v, want 1s to 24h", c.For)
	case !(c.Puts >= 0 && c.Puts <= 1):
		return fmt.Errorf("the fraction of puts is %v, want 0 to 1", c.Puts)
	case c.Keys < 1 || c.Keys > maxKeys:
		return fmt.Errorf("there are %d keys, want 1 to %d", c.Keys, maxKeys)
	case c.Skew != 0 && !(c.Skew > 1 && c.Skew <= maxSkew):
		return fmt.Errorf("the skew is %v, want 0 for none, or more than 1 and at most %d", c.Skew, maxSkew)
	case c.Size < 0 || c.Size > kv.MaxValue:
		return fmt.Errorf("values have %d bytes, want 0 to %d", c.Size, kv.MaxValue)
	}
	return nil
}

// maxLatency is the highest latency that can be recorded, in microseconds.
const maxLatency = int64(time.Hour / time.Microsecond)

// significantDigits is the precision of a recorded latency.
const significantDigits = 3

// Latencies are the results of one kind of request. The histogram counts the successes, in
// microseconds.
type Latencies struct {
	*hdrhistogram.Histogram
	Errors  uint64
	Reasons map[string]uint64 // the number of errors for each reason
}

func newLatencies() *Latencies {
	return &Latencies{Histogram: hdrhistogram.New(1, maxLatency, significantDigits), Reasons: make(map[string]uint64)}
}

// maxReasons limits the number of distinct reasons in Latencies.Reasons. An error with yet another
// reason is counted only in Latencies.Errors.
const maxReasons = 20

func (l *Latencies) add(took time.Duration, err error) {
	if err == nil {
		_ = l.RecordValue(min(max(took.Microseconds(), 1), maxLatency)) // cannot fail for a value in the histogram's range
		return
	}
	l.Errors++
	if _, known := l.Reasons[err.Error()]; known || len(l.Reasons) < maxReasons {
		l.Reasons[err.Error()]++
	}
}

// Percentile returns the latency at a percentile of the successful requests.
func (l *Latencies) Percentile(percent float64) time.Duration {
	return time.Duration(l.ValueAtQuantile(percent)) * time.Microsecond
}

// A Result has the measurements of a run.
type Result struct {
	Gets, Puts *Latencies
	NoKey      uint64 // gets that found no key
	Downgraded uint64 // puts that waited for their region but fell back to level local
	Took       time.Duration
}

// A Second summarizes the requests that completed during one second.
type Second struct {
	Succeeded, Errors uint64
	P50, P99          time.Duration // of the successful requests
}

// Run sends the requests. It calls progress after each second, unless that is nil. If ctx ends
// early, Run returns the measurements so far. It fails only if c is invalid.
func Run(ctx context.Context, c Config, progress func(Second)) (*Result, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	transport := &http.Transport{MaxIdleConnsPerHost: c.MaxPending, TLSClientConfig: c.TLS}
	defer transport.CloseIdleConnections()
	return run(ctx, c, transport, progress), nil
}

func run(ctx context.Context, c Config, transport http.RoundTripper, progress func(Second)) *Result {
	g := &generator{
		Config:    c,
		transport: transport,
		progress:  progress,
		pending:   make(chan struct{}, c.MaxPending),
		result:    Result{Gets: newLatencies(), Puts: newLatencies()},
		second:    newLatencies(),
	}
	ctx, stop := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { g.everySecond(ctx) })
	g.run(ctx)
	stop()
	reporter.Wait()
	return &g.result
}

// A generator sends the requests of one run, and collects their results.
type generator struct {
	Config
	transport http.RoundTripper
	progress  func(Second)
	pending   chan struct{} // semaphore with one element for each request in flight

	mu     sync.Mutex
	result Result
	second *Latencies // results of the current second
}

var (
	errNotSent    = errors.New("not sent: too many requests are pending")
	errDowngraded = errors.New("acknowledged local") // counts as a success, like client.ErrNotFound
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
			g.record(put, 0, errNotSent)
			continue
		}
		requests.Go(func() {
			err := g.request(ctx, g.Nodes[n%len(g.Nodes)], "key-"+strconv.FormatUint(key, 10), put, value)
			if ctx.Err() == nil { // an interruption is not the node's fault
				g.record(put, time.Since(due), err)
			}
			<-g.pending
		})
	}
	SleepUntil(ctx, start.Add(g.For)) // wait out the full duration, or a low rate would appear higher than it is
	requests.Wait()
	g.result.Took = time.Since(start)
}

// SleepUntil waits until the given time or until ctx ends, and reports whether ctx is still active.
func SleepUntil(ctx context.Context, at time.Time) bool {
	if wait := time.Until(at); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// request sends one request, and returns the reason if it fails.
func (g *generator) request(ctx context.Context, node, key string, put bool, value []byte) (err error) {
	c := client.Client{
		URL:       node,
		Token:     g.Token,
		Transport: g.transport,
		Timeout:   g.Timeout,
		// A node that cannot serve the read should respond with the reason before the client gives
		// up.
		ReadWait: g.Timeout * 9 / 10,
		Level:    g.Level,
	}
	var info client.Info
	if put {
		info, err = c.Put(ctx, g.Namespace, key, value)
	} else {
		info, err = c.GetTo(ctx, g.Namespace, key, io.Discard)
	}

	e, rejected := errors.AsType[*client.Error](err)
	switch {
	case err == nil && client.Level(info.Consistency) == client.Local && g.Level != client.Local:
		return errDowngraded
	case errors.Is(err, client.ErrNotFound) && !put:
		return client.ErrNotFound
	case errors.Is(err, client.ErrNoNamespace):
		return client.ErrNoNamespace
	case errors.Is(err, client.ErrWrongEndpoint):
		return fmt.Errorf("status %d, not from %s", e.Status, client.ClientPort)
	case rejected:
		return fmt.Errorf("%d %s", e.Status, http.StatusText(e.Status))
	}
	if err == nil {
		return nil
	}
	return client.RefusalOf(err)
}

func (g *generator) record(put bool, took time.Duration, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	latencies := g.result.Gets
	if put {
		latencies = g.result.Puts
	}
	switch {
	case errors.Is(err, client.ErrNotFound):
		g.result.NoKey++
		err = nil
	case errors.Is(err, errDowngraded):
		g.result.Downgraded++
		err = nil
	}
	latencies.add(took, err)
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
		s := Second{
			Succeeded: uint64(g.second.TotalCount()),
			Errors:    g.second.Errors,
			P50:       g.second.Percentile(50),
			P99:       g.second.Percentile(99),
		}
		g.second = newLatencies()
		g.mu.Unlock()
		if g.progress != nil {
			g.progress(s)
		}
	}
}
