package live

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/chaos"
	"hearsay/node/testsupport/bubble"
	"hearsay/sim"
	"hearsay/store"
)

// A recordingNode serves only the arrivals of a node, and counts the requests.
type recordingNode struct {
	arrivals *chaos.Arrivals
	requests int
}

func (n *recordingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	n.requests++
	w := httptest.NewRecorder()
	n.arrivals.ServeHTTP(w, r)
	return w.Result(), nil
}

// write records that the node has accepted some writes.
func (n *recordingNode) write(count int) {
	for i := range count {
		n.arrivals.Observed(node.WriteAccepted{Key: store.Key{Name: fmt.Sprint(i)}})
	}
	n.arrivals.Published("a", &node.ReadView{Resolved: clock.Timestamp{Wall: clock.TimeOf(time.Now().Add(-time.Hour).UnixNano())}})
}

func TestPollLosesNothingAndTakesOneRequest(t *testing.T) {
	n := &recordingNode{arrivals: &chaos.Arrivals{}}
	r := &run{
		cluster:  &Cluster{Nodes: []Node{{Admin: "http://a", Transport: n}}},
		client:   recorder{start: time.Now()},
		nodes:    make([]observedNode, 1),
		arrivals: newArrivalLog(1),
		result:   sim.Result{Stats: sim.Stats{NodeEvents: map[string]uint64{}}},
	}
	for _, step := range []struct {
		name                   string
		restarts               bool
		writes                 int
		requests               int
		events, arrivalsPolled uint64
	}{
		{name: "earlier events do not count", writes: 5, requests: 1, events: 0, arrivalsPolled: 5},
		{name: "nothing happens", requests: 1, events: 0, arrivalsPolled: 5},
		{name: "more than a page arrives", writes: 3000, requests: 2, events: 3000, arrivalsPolled: 3005},
		{name: "a new process has got further", restarts: true, writes: 3010, requests: 3, events: 6010, arrivalsPolled: 3010},
	} {
		if step.restarts {
			n.arrivals = &chaos.Arrivals{}
		}
		n.requests = 0
		n.write(step.writes)
		r.poll(t.Context(), 0)
		if events := r.result.Stats.Count("write_accepted"); n.requests != step.requests || events != step.events {
			t.Errorf("%s: %d requests found %d events, want %d and %d", step.name, n.requests, events, step.requests, step.events)
		}
		if got := r.nodes[0].next; got != step.arrivalsPolled {
			t.Errorf("%s: polled %d arrivals, want %d", step.name, got, step.arrivalsPolled)
		}
		if lag := time.Duration(r.nodes[0].lag.Load()); lag < time.Hour {
			t.Errorf("%s: the lag is %v, want an hour", step.name, lag)
		}
	}
}

// A distantNode is 50 ms away, and its wall clock is years behind. It started a minute before the
// run, and got a write after 1 s of it.
type distantNode struct{ run *run }

func (n distantNode) RoundTrip(r *http.Request) (*http.Response, error) {
	travel := func() { n.run.sleepUntil(r.Context(), n.run.now()+50*time.Millisecond) }
	travel()
	v := store.Version{Timestamp: clock.Timestamp{Wall: 1}, Origin: store.Origin{Node: "a"}}
	page := client.ArrivalsPage{
		Began:    time.Unix(1, 0),
		Uptime:   time.Minute + n.run.now(),
		Arrivals: []client.Arrival{{Key: "k", Version: v.String(), At: time.Minute + time.Second}},
	}
	travel()
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(page)
	return w.Result(), err
}

func TestArrivalsDoNotDependOnWallClocks(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var got time.Duration
		r := &run{client: recorder{start: time.Now().Add(-2 * time.Second)}, nodes: make([]observedNode, 1), arrivals: newArrivalLog(1)}
		r.cluster = &Cluster{Nodes: []Node{{Admin: "http://a", Transport: distantNode{run: r}}}}
		r.hooks.Applied = func(_ int, _ store.Key, _ store.Version, at time.Duration) { got = at }
		r.poll(t.Context(), 0)
		r.recordWrites()
		if got != time.Second {
			t.Errorf("the write arrived after %v, want 1s", got)
		}
	})
}

func TestStartEstimate(t *testing.T) {
	var e startEstimate
	for _, step := range []struct {
		name                          string
		asked, answered, uptime, want time.Duration
	}{
		{name: "the first response is slow", asked: 100, answered: 180, uptime: 101, want: 39},
		{name: "a faster one replaces it", asked: 200, answered: 202, uptime: 201, want: 0},
		{name: "a slower one does not", asked: 300, answered: 350, uptime: 301, want: 0},
		{name: "the node's clock has gained 10", asked: 900, answered: 904, uptime: 912, want: -8},
	} {
		e.add(step.asked, step.answered, step.uptime)
		if e.at != step.want {
			t.Errorf("%s: the estimate is %d, want %d", step.name, e.at, step.want)
		}
	}
}

func TestEventsCountFromTheEndOfTheWarmup(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const warmup = 1100 * time.Millisecond // between two regular polls
		n := &recordingNode{arrivals: &chaos.Arrivals{}}
		n.write(0)
		r := &run{
			cluster:  &Cluster{Nodes: []Node{{Admin: "http://a", Transport: n}}},
			cfg:      sim.Config{Warmup: warmup},
			client:   recorder{start: time.Now()},
			nodes:    make([]observedNode, 1),
			arrivals: newArrivalLog(1),
			result:   sim.Result{Stats: sim.Stats{NodeEvents: map[string]uint64{}}},
		}
		go func() {
			r.sleepUntil(t.Context(), warmup-50*time.Millisecond)
			n.write(10)
			r.sleepUntil(t.Context(), warmup)
			n.write(1)
		}()
		ctx, cancel := context.WithTimeout(t.Context(), 2*warmup)
		defer cancel()
		r.observe(ctx, 0)
		if got := r.result.Stats.Count("write_accepted"); got != 1 {
			t.Errorf("counted %d events, want only the one at 0 s", got)
		}
	})
}
