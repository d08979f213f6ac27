// Package nodetest runs a multi-region hearsay cluster inside one process, for tests and for
// 'hearsay dev'. The nodes are real: each has its own store on disk and its own loopback ports.
// Only the network between them is emulated, so it can be delayed and partitioned.
//
// In a test, call [NewCluster]. Elsewhere, call [Start] and [Cluster.Close].
//
//	c := nodetest.NewCluster(t, nodetest.Regions(2))
//	c.Isolate("eu-west")
//	c.Client("us-east").Put(ctx, "notes", "k", []byte("v"))
//	_, err := c.Client("eu-west").Get(ctx, "notes", "k") // client.ErrNotFound
//	c.Heal()
//	c.Settle(ctx) // now every region returns "v"
//
// Regions are named us-east, eu-west, ap-northeast and so on, and their nodes us-east-1, us-east-2
// and so on. A namespace is created when a client first uses it.
package nodetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"

	"hearsay/node/kv/profile"
	"hearsay/node/server"
	"hearsay/node/wan"
)

// Config describes a cluster. Start from DefaultConfig.
type Config struct {
	// Regions has the names of the regions. There must be at least one. The default is us-east and
	// eu-west.
	Regions []string
	// NodesPerRegion must be at least 1, which is the default.
	NodesPerRegion int
	// Network connects the nodes. The default, nil, is a new network without latency.
	Network *wan.Network
	// Node has the settings that all nodes share. Start sets each node's identity, directory and
	// ports. The cache size is for all nodes together: they share one block cache, and divide
	// Node.Store.EntryCacheBytes.
	Node server.Config

	// Listen is the host:port of the gateway; see Cluster.URL. The nodes' client ports get the next
	// higher port numbers. If the port is 0, the gateway and the nodes all pick free ports. The
	// default is "127.0.0.1:0".
	Listen string
	// Dir is the parent of the nodes' data directories. A later cluster can continue from it. The
	// default is a temporary directory, which Close removes.
	Dir string
	// UI, if it is not nil, serves the web UI at the root of the gateway.
	UI http.Handler
	// Progress, if it is not nil, is called repeatedly with the reason why the cluster is not ready
	// yet.
	Progress func(reason error)
}

// diskReserve is less than that of a real node, because a temporary directory may be small.
const diskReserve = 32 << 20

// DefaultConfig returns the configuration of two regions with one node each, changed by opts.
func DefaultConfig(opts ...Option) Config {
	cfg := Config{NodesPerRegion: 1, Node: server.DefaultConfig(), Listen: "127.0.0.1:0"}
	cfg.Node.DiskReserve = diskReserve
	Regions(2)(&cfg)
	for _, opt := range opts {
		opt(&cfg)
	}
	return cfg
}

// An Option changes a Config. For a setting that has no predefined option, write your own.
type Option func(*Config)

// Regions selects the first n regions of wan.AWS. It panics if there are fewer.
func Regions(n int) Option {
	names := wan.AWS().Regions()
	if n < 0 || n > len(names) {
		panic(fmt.Sprintf("nodetest: %d regions requested, but the latency table has only %d", n, len(names)))
	}
	return func(cfg *Config) { cfg.Regions = names[:n:n] }
}

// NodesPerRegion sets the number of nodes in each region.
func NodesPerRegion(n int) Option { return func(cfg *Config) { cfg.NodesPerRegion = n } }

// Latency delays the traffic between regions. For example, wan.AWS has measured round-trip times.
func Latency(m wan.Matrix) Option { return func(cfg *Config) { cfg.Network = NewNetwork(m) } }

// Profile sets how stale reads are. For example, profile.WorkersKV caches reads as Cloudflare does.
func Profile(p profile.Profile) Option { return func(cfg *Config) { cfg.Node.Profile.Default = p } }

// NewNetwork returns a network with the latencies of m, and with random jitter and packet loss.
func NewNetwork(m wan.Matrix) *wan.Network {
	return wan.New(m, func(string, uint64, uint64) uint64 { return rand.Uint64() })
}

// NewCluster starts a cluster and closes it when the test ends. It returns once all nodes are ready
// and their profiles have taken effect. The test fails if the cluster does not start or if a node
// fails.
func NewCluster(t testing.TB, opts ...Option) *Cluster {
	t.Helper()
	c, err := Start(t.Context(), DefaultConfig(opts...))
	if err != nil {
		t.Fatalf("start the cluster: %v", err)
	}
	t.Cleanup(func() {
		if err := errors.Join(c.Err(), c.Close()); err != nil {
			t.Errorf("cluster: %v", err)
		}
	})
	if err := c.AwaitProfiles(t.Context()); err != nil {
		t.Fatalf("start the cluster: %v", err)
	}
	return c
}
