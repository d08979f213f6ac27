package live

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
)

// The largest regions of the cluster serve the largest of the scenario.
func TestFit(t *testing.T) {
	nodes := []Node{{Name: "a1", Region: "a"}, {Name: "b1", Region: "b"}, {Name: "c1", Region: "c"}, {Name: "b2", Region: "b"}}
	const has = "; the cluster has 3 regions of 2, 1, 1 nodes"
	for _, tt := range []struct {
		home []int  // the region of each machine
		want string // the node of each machine, or the error
	}{
		{[]int{0, 1, 1, 2}, "[a1 b1 b2 c1]"},
		{[]int{0, 0, 1, 2}, "[b1 b2 a1 c1]"},
		{[]int{0, 1, 1}, "the scenario needs exactly 2 regions of 1, 2 nodes" + has},
		{[]int{0, 1, 2}, "the scenario needs exactly 3 regions of 1, 1, 1 nodes" + has},
		{[]int{0, 1, 1, 1}, "the scenario needs exactly 2 regions of 1, 3 nodes" + has},
	} {
		c := &Cluster{Nodes: nodes}
		regions := []string{"x", "y", "z"}[:slices.Max(tt.home)+1]
		err := c.Fit(&sim.Topology{Regions: regions, Home: tt.home})
		got := fmt.Sprint(c.names())
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("Fit(%v) gives %v, want %s", tt.home, got, tt.want)
		}
	}
}

// Two runs of 'hearsay dev' have the same name.
func TestConnectRefusesTwoClustersOfOneName(t *testing.T) {
	var nodes []Node
	for _, id := range []string{"1111", "2222"} {
		admin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"id":"n","cluster":"dev","cluster_id":%q}`, id)
		}))
		defer admin.Close()
		nodes = append(nodes, Node{Admin: admin.URL})
	}
	const want = "list the nodes of only one cluster"
	if _, err := Connect(t.Context(), nodes); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("Connect returns %v, want %q", err, want)
	}
}
