package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client/diagnosis"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/wan"
	"hearsay/store"
)

// A cluster adds the helpers of these tests to a nodetest.Cluster.
type cluster struct{ *nodetest.Cluster }

func startCluster(ctx context.Context, cfg nodetest.Config) (*cluster, error) {
	c, err := nodetest.Start(ctx, cfg)
	return &cluster{c}, err
}

// vector returns the union of all nodes' version vectors.
func (c *cluster) vector() store.VersionVector {
	var all store.VersionVector
	for _, srv := range c.Nodes() {
		for _, m := range vectorOf(srv) {
			all.Raise(m.Origin, m.Seq)
		}
	}
	return all
}

func vectorOf(srv *server.Server) store.VersionVector {
	v := srv.View()
	defer v.Close()
	return v.ReadView.Vector
}

// awaitVector waits until every node has the writes of vector, and returns the time at which they
// did.
func (c *cluster) awaitVector(t *testing.T, vector store.VersionVector) time.Time {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), harness.Patience)
	defer stop()
	err := harness.Await(ctx, func() error {
		for _, srv := range c.Nodes() {
			if !vectorOf(srv).Covers(vector) {
				return fmt.Errorf("%s does not hold all earlier writes", srv.Identity().Name)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return time.Now()
}

// missing returns the most writes that a node of the region lacks.
func (c *cluster) missing(region string) (missing uint64) {
	for _, srv := range c.NodesOf(region) {
		for _, other := range c.Nodes() {
			missing = max(missing, diagnosis.MissingWrites(srv.Status().Vector, other.Status().Vector))
		}
	}
	return missing
}

func startDev(t *testing.T, regions, nodesPerRegion int) *cluster {
	t.Helper()
	return startDevOn(t, t.TempDir(), regions, nodesPerRegion)
}

func startDevOn(t *testing.T, data string, regions, nodesPerRegion int) *cluster {
	t.Helper()
	return &cluster{harness.Start(t, harness.DevConfig(regions, nodesPerRegion, wan.AWS(), data))}
}
