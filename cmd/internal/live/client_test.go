package live

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/cmd/internal/bench"
	"hearsay/sim"
)

// Status 404 is a result for a read. For a write it means that the node lacks the namespace.
func TestNotFoundIsNoAcknowledgement(t *testing.T) {
	node := httptest.NewServer(http.NotFoundHandler())
	defer node.Close()
	c := recorder{sender: bench.NewClient(namespace, 1), start: time.Now()}
	defer c.sender.Close()
	for kind, want := range map[sim.Operation]sim.Outcome{sim.Get: sim.Done, sim.Put: sim.Failed, sim.Delete: sim.Failed} {
		if r, _ := c.do(t.Context(), kind, bench.Request{Node: node.URL, Key: "k", Timeout: time.Minute}); r.Outcome != want {
			t.Errorf("%s with status 404 has the outcome %v, want %v", methods[kind], r.Outcome, want)
		}
	}
}
