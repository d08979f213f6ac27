package harness

import (
	"testing"
	"time"

	"hearsay/node/client/diagnosis"
	"hearsay/node/nodetest"
	"hearsay/node/wan"
	"hearsay/sim/web"
)

// PropagationBound is the propagation bound of DevConfig. It is short, for tests of partitions.
const PropagationBound = 2 * time.Second

// DevConfig describes a cluster like that of 'hearsay dev', in the first regions of delays.
func DevConfig(regions, nodesPerRegion int, delays wan.Matrix, dir string) nodetest.Config {
	cfg := nodetest.DefaultConfig(nodetest.NodesPerRegion(nodesPerRegion), nodetest.Latency(delays))
	cfg.Regions = delays.Regions()[:regions]
	cfg.Dir = dir
	cfg.UI = web.Handler(web.Cluster)
	cfg.Node.Node.PropagationBound = PropagationBound
	return cfg
}

// Start runs a cluster in this process until the test ends.
func Start(t testing.TB, cfg nodetest.Config) *nodetest.Cluster {
	t.Helper()
	c, err := nodetest.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return c
}

// Isolate cuts all links between a region and the others.
func Isolate(c *nodetest.Cluster, region string) {
	at := []string{region}
	c.Network().SetFaults([]wan.Fault{{From: at, Cut: true}, {To: at, Cut: true}})
}

// NodeIn returns the node with the given name in the status of a cluster, or a zero status if there
// is none.
func NodeIn(s diagnosis.Status, name string) diagnosis.NodeStatus {
	for _, n := range s.Nodes {
		if n.Name == name {
			return n
		}
	}
	return diagnosis.NodeStatus{}
}
