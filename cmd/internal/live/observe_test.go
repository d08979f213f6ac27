package live

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/server/chaos"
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
	n.arrivals.Published("a", &node.ReadView{Resolved: clock.Timestamp{Wall: time.Now().Add(-time.Hour).UnixNano()}})
}

func TestPollLosesNothingAndTakesOneRequest(t *testing.T) {
	n := &recordingNode{arrivals: &chaos.Arrivals{}}
	r := &run{
		cluster:  &Cluster{Nodes: []Node{{Admin: "http://a", Transport: n}}},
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

func TestOlderNodeDisturbsARun(t *testing.T) {
	for page, want := range map[string]bool{`{"next": 5, "arrivals": []}`: true, `{"arrivals": []}`: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, page)
		}))
		cluster := &Cluster{Nodes: []Node{{Name: "a", Admin: server.URL}}}
		r := &run{cluster: cluster, nodes: make([]observedNode, 1), audit: newAudit(cluster)}
		r.poll(t.Context(), 0)
		server.Close()
		if got := r.audit.first != nil; got != want {
			t.Errorf("with the page %s, disturbed = %t, want %t", page, got, want)
		}
	}
}
