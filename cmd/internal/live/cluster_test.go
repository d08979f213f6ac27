package live

import (
	"fmt"
	"testing"

	"hearsay/sim"
)

// The largest regions of the cluster serve the largest of the scenario.
func TestFit(t *testing.T) {
	nodes := []Node{{Name: "a1", Region: "a"}, {Name: "b1", Region: "b"}, {Name: "c1", Region: "c"}, {Name: "b2", Region: "b"}}
	for want, home := range map[string][]int{
		"[a1 b1 b2]": {0, 1, 1},
		"[b1 a1]":    {0, 1},
		"the scenario needs 2 regions of 1, 3 nodes; the cluster has 3 regions of 2, 1, 1 nodes": {0, 1, 1, 1},
	} {
		c := &Cluster{Nodes: nodes}
		var got any = c.Fit(&sim.Topology{Regions: []string{"x", "y"}, Home: home})
		if got == nil {
			got = c.names()
		}
		if fmt.Sprint(got) != want {
			t.Errorf("Fit(%v) gives %v, want %s", home, got, want)
		}
	}
}
