package live

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/bubble"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// An agreeableNode acknowledges every request at once.
type agreeableNode struct{ asked time.Time }

func (n *agreeableNode) RoundTrip(*http.Request) (*http.Response, error) {
	n.asked = time.Now()
	w := httptest.NewRecorder()
	w.Header().Set("Hearsay-Node", "a-1")
	_, err := w.WriteString(`{"success":true}`)
	return w.Result(), err
}

func TestClientEmulatesTheLinkToADistantNode(t *testing.T) {
	const ms = time.Millisecond
	oneWay := func(spec fault.Spec, from, to int) []sim.Fault {
		return []sim.Fault{{Spec: spec, For: time.Minute, From: []int{from}, To: []int{to}}}
	}
	for name, c := range map[string]struct {
		faults          []sim.Fault
		failover        bool
		served, latency time.Duration // served is 0 if the node gets no request
		outcome         consistency.Outcome
	}{
		"no fault":        {served: 60 * ms, latency: 100 * ms, outcome: consistency.OK},
		"a slow response": {faults: oneWay(fault.NetDelay{By: time.Second}, 0, 1), served: 60 * ms, latency: 1100 * ms, outcome: consistency.OK},
		"a lagging replica": {
			faults: oneWay(fault.NetDelay{By: time.Second, OnlyReplication: true}, 0, 1),
			served: 60 * ms, latency: 100 * ms, outcome: consistency.OK,
		},
		"a lost request":  {faults: oneWay(fault.NetCut{}, 1, 0), latency: sim.Timeout, outcome: consistency.Fail},
		"a lost response": {faults: oneWay(fault.NetCut{}, 0, 1), served: 60 * ms, latency: sim.Timeout, outcome: consistency.Info},
		"a failover":      {faults: oneWay(fault.NetCut{}, 1, 0), failover: true, served: 60 * ms, latency: 100 * ms, outcome: consistency.OK},
	} {
		bubble.Test(t, func(t *testing.T) {
			node := &agreeableNode{asked: time.Now()}
			network := &sim.Network{Paths: [][]sim.Path{{{}, {Least: 40 * ms}}, {{Least: 60 * ms}, {}}}}
			r := &run{
				cfg:    sim.Config{Topology: &sim.Topology{Home: []int{0, 1}}, For: time.Minute, Network: network, Faults: c.faults},
				client: recorder{transport: node, namespaceID: namespace, start: time.Now()},
			}
			req := request{Node: "http://node", Key: "k", Value: []byte("v"), Timeout: sim.Timeout}
			op, _ := r.call(t.Context(), path{from: 1, to: 0, bypassesFaults: c.failover}, consistency.Put, req)

			if got := node.asked.Sub(r.client.start); got != c.served {
				t.Errorf("%s: the node got the request at %v, want %v", name, got, c.served)
			}
			if op.Outcome != c.outcome || op.Invoked != 0 || op.Returned != c.latency || op.Place() != 1 {
				t.Errorf("%s: the record is %+v, want %v after %v", name, op, c.outcome, c.latency)
			}
		})
	}
}
