package live

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/kv/bookmark"
	"hearsay/node/testsupport/bubble"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// quorumNodes says by host how a node fails: it is "down", or "behind" every bookmark. The other
// nodes acknowledge every request at once.
type quorumNodes map[string]string

func (nodes quorumNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Hearsay-Node", r.Host)
	body := `{"success":true}`
	switch {
	case nodes[r.Host] == "down":
		return nil, io.EOF
	case nodes[r.Host] == "behind" && r.Header.Get("Hearsay-Bookmark") != "":
		<-time.After(sim.Must(time.ParseDuration(r.Header.Get("Hearsay-Wait") + "s")))
		w.WriteHeader(http.StatusServiceUnavailable)
		body = fmt.Sprintf(`{"errors":[{"code":%d,"message":"behind"}]}`, kv.CodeBehindBookmark)
	default:
		w.Header().Set("Hearsay-Bookmark", bookmark.NewKey("test", nil).Seal(store.Bookmark{Stable: collectedThrough(time.Hour)}))
	}
	_, err := w.WriteString(body)
	return w.Result(), err
}

// The client is next to a. A round trip takes 20 ms to b, and 400 ms to c.
func TestClientGathersAQuorumOverEmulatedLinks(t *testing.T) {
	const ms = time.Millisecond
	cutOff := []sim.Fault{{Spec: fault.NetCut{}, For: time.Minute, From: []int{1, 2}, To: []int{0}}}
	for name, c := range map[string]struct {
		nodes   quorumNodes
		faults  []sim.Fault
		latency time.Duration
		node    uint32
		outcome consistency.Outcome
		reason  error
	}{
		"no fault":                    {latency: 20 * ms},
		"the nearest node is down":    {nodes: quorumNodes{"b": "down"}, latency: 400 * ms},
		"the client's node is down":   {nodes: quorumNodes{"a": "down"}, latency: 440 * ms, node: 1},
		"the nearest node is behind":  {nodes: quorumNodes{"b": "behind"}, latency: 400 * ms},
		"one is down, and one behind": {nodes: quorumNodes{"b": "down", "c": "behind"}, outcome: consistency.Info, reason: sim.ErrQuorumBehind},
		"two are down":                {nodes: quorumNodes{"b": "down", "c": "down"}, outcome: consistency.Info, reason: node.ErrConnectionLost},
		"the responses are lost":      {nodes: quorumNodes{"b": "behind"}, faults: cutOff, outcome: consistency.Info, reason: sim.ErrNoQuorum},
	} {
		bubble.Test(t, func(t *testing.T) {
			paths := [][]sim.Path{{{}, {Least: 10 * ms}, {Least: 200 * ms}}, {{Least: 10 * ms}, {}, {}}, {{Least: 200 * ms}, {}, {}}}
			r := &run{
				cfg: sim.Config{
					Nodes: 3, Topology: &sim.Topology{Home: []int{0, 1, 2}}, Network: &sim.Network{Paths: paths},
					For: time.Minute, Faults: c.faults,
				},
				cluster: &Cluster{Nodes: []Node{{API: "http://a"}, {API: "http://b"}, {API: "http://c"}}},
				client:  recorder{transport: c.nodes, namespaceID: namespace, start: time.Now()},
			}
			req := request{Key: "k", Value: []byte("v"), Bookmark: "the session's", Timeout: sim.Timeout}
			op, next := r.callWith(t.Context(), sim.Quorum{Write: 2}, path{}, consistency.Put, req)

			if c.outcome != consistency.OK {
				c.latency = sim.Timeout
			}
			if op.Outcome != c.outcome || op.Returned != c.latency || op.Refusal != node.RefusalOf(c.reason) {
				t.Errorf("%s: the record is %+v, want %v after %v, with the reason %v", name, op, c.outcome, c.latency, c.reason)
			}
			if op.Node != c.node || op.Place() != 0 || next != req.Bookmark {
				t.Errorf("%s: the record is %+v and the bookmark %q, want node %d and the session's", name, op, next, c.node)
			}
			<-time.After(sim.Timeout) // for the gets that nodes are still holding
		})
	}
}
