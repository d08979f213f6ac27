package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	throughputClients = 64
	throughputPeriod  = 5 * time.Second
	nodesPerRegion    = 3
	keysPerFill       = 128 // in each request that fills a cluster; the most that etcd allows by default
)

// A cluster is a running store whose keys from key-1 on all have values.
type cluster struct {
	*group
	clients []writer
}

// A writer is one way to write at the first server of a cluster, which is the leader if the store
// has one.
type writer struct {
	protocol string // empty if the store has only one writer
	// put uses the store's default level, and reports whether the store has acknowledged a weaker one.
	put func(key string, value []byte) (fellBack bool, err error)
}

// A clusterStart starts a server at each site, and stores the given number of keys.
type clusterStart func(g *group, sites []site, keys int) (*cluster, error)

// throughput compares synced overwrites of random keys with those of etcd. The clients are Go's
// usual ones, and their work competes with that of the servers.
func (b *bench) throughput(ctx context.Context) error {
	if os.Getenv("HEARSAY_CACHE_SIZE") == "" { // each node would otherwise count on the whole machine
		os.Setenv("HEARSAY_CACHE_SIZE", "512")
		defer os.Unsetenv("HEARSAY_CACHE_SIZE")
	}
	for _, nodes := range b.sizes {
		if _, err := withGroup(ctx, func(g *group) (any, error) { return nil, b.throughputOf(g, nodes) }); err != nil {
			return err
		}
	}
	return nil
}

// throughputOf keeps a cluster of each store running through all rounds, because filling one takes
// longer than measuring it.
func (b *bench) throughputOf(g *group, nodes int) error {
	sites := make([]site, nodes)
	for i := range sites {
		sites[i] = site{region: fmt.Sprint("region-", i/nodesPerRegion), host: loopback.host}
	}
	names, starts := []string{"hearsay", "etcd"}, []clusterStart{b.build.cluster, etcdCluster}
	if b.earlier != "" {
		names, starts = append(names, "earlier build"), append(starts, b.earlier.cluster)
	}

	var contenders []contender
	for i, start := range starts {
		own, err := g.subgroup(names[i])
		if err != nil {
			return err
		}
		c, err := start(own, sites, b.keys)
		if err == nil {
			_, err = c.measure(c.clients[0], b.keys) // warms the caches
		}
		if err != nil {
			return fmt.Errorf("%s: %w", names[i], err)
		}
		for _, w := range c.clients {
			measure := func() ([]float64, error) { return c.measure(w, b.keys) }
			contenders = append(contenders, contender{name: strings.TrimSpace(names[i] + " " + w.protocol), measure: measure})
		}
	}
	title := english.Sprintf("Cluster of %d, %d keys: ", nodes, b.keys)
	return b.compare(g.ctx, []metric{
		{title: title + "synced writes per second"},
		{title: title + "p99 in ms"},
		{title: title + "µs of all servers for a write"},
		{title: title + "writes that fell back to `local`"},
	}, contenders)
}

// measure writes for throughputPeriod. It returns the rate, the 99th percentile in ms, the servers'
// processor time for a write in µs, and the number of writes that fell back. The processor time
// includes the replication and the compactions that were left when the last write had returned.
func (c *cluster) measure(w writer, keys int) ([]float64, error) {
	if err := c.awaitCalm(); err != nil {
		return nil, err
	}
	before, err := c.cpuTime()
	if err != nil {
		return nil, err
	}

	var fallbacks atomic.Int64
	var clients sync.WaitGroup
	times := make([][]float64, throughputClients)
	errs := make([]error, throughputClients)
	start := time.Now()
	for i := range throughputClients {
		clients.Go(func() {
			for errs[i] == nil && time.Since(start) < throughputPeriod {
				value := make([]byte, valueBytes)
				rand.Read(value)
				began := time.Now()
				var fellBack bool
				fellBack, errs[i] = w.put(numberedKey(1+mathrand.IntN(keys)), value)
				times[i] = append(times[i], milliseconds(time.Since(began)))
				if fellBack {
					fallbacks.Add(1)
				}
			}
		})
	}
	clients.Wait()
	elapsed := time.Since(start)

	if err := errors.Join(append(errs, c.awaitCalm())...); err != nil {
		return nil, err
	}
	after, err := c.cpuTime()
	all := slices.Concat(times...)
	writes := float64(len(all))
	return []float64{
		writes / elapsed.Seconds(), quantile(all, 0.99), float64((after - before).Microseconds()) / writes, float64(fallbacks.Load()),
	}, err
}

func numberedKey(i int) string { return fmt.Sprint("key-", i) }
