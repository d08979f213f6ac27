// Package budgettest compares what a request reserves with what the Go runtime says that it holds.
// Tests that use it must not run in parallel with others.
package budgettest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"

	"go.uber.org/zap"

	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/race"
)

// Growth returns a function that reports by how many bytes the reachable objects and the stacks
// have grown since this call.
func Growth() func() int64 {
	start := collect()
	return func() int64 {
		var now runtime.MemStats
		runtime.ReadMemStats(&now) // first, because a collection shrinks stacks
		stacks := int64(now.StackInuse - start.StackInuse)
		if race.Enabled() {
			stacks /= 2 // the race detector needs larger frames than a release
		}
		heap := int64(collect().HeapAlloc - start.HeapAlloc)
		return heap + stacks
	}
}

func collect() (m runtime.MemStats) {
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return m
}

// Measure runs request as the only request of a large budget. The request calls check at its peaks,
// and the test fails if it then holds more than its call and its reservation.
func Measure(t testing.TB, request func(ctx context.Context, check func())) {
	t.Helper()
	b := budget.New(budget.Limits{Bytes: 2 << 30, Conns: 1 << 20}, zap.NewNop())
	conn := b.Track(t.Context(), "")
	defer conn.Release()
	if err := conn.Admit(conn.Context(), budget.Everyone); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Begin(conn.Context()); err != nil {
		t.Fatal(err)
	}
	var held, allowed int64 // at the check with the highest ratio
	grown := Growth()
	request(conn.Context(), func() {
		nowHeld := grown()
		nowAllowed := b.Reserved() + budget.CallBytes
		if nowHeld*allowed >= held*nowAllowed { // nowHeld/nowAllowed >= held/allowed
			held, allowed = nowHeld, nowAllowed
		}
	})
	runtime.KeepAlive(request) // if its input were freed, that would offset what it holds
	t.Logf("the request holds %d KiB, and may hold %d KiB", held>>10, allowed>>10)
	if held >= allowed {
		t.Error("the reservation is too low, or was never checked")
	}
}

// Serve is like Measure for a request to h. It checks at the first write of the response and after
// each MiB, and returns the response's status and length.
func Serve(t testing.TB, h http.Handler, r *http.Request) (status, length int) {
	t.Helper()
	w := &client{ResponseWriter: httptest.NewRecorder(), status: http.StatusOK}
	Measure(t, func(ctx context.Context, check func()) {
		w.check = check
		h.ServeHTTP(w, r.WithContext(ctx))
	})
	return w.status, w.length
}

// A client discards a response.
type client struct {
	http.ResponseWriter
	check          func()
	status, length int
}

func (c *client) WriteHeader(status int) { c.status = status }

func (c *client) Write(p []byte) (int, error) {
	const mib = 1 << 20
	crossesMiB := c.length/mib != (c.length+len(p))/mib
	if c.length == 0 || crossesMiB {
		c.check()
	}
	runtime.KeepAlive(p) // a socket would still need it
	c.length += len(p)
	return len(p), nil
}
