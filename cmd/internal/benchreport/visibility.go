package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// The parameters of the comparison, which are the same for every store.
const (
	servers     = 6
	timedWrites = 2000
	warmUp      = 100                  // writes before the timed ones
	writePause  = 2 * time.Millisecond // from one write's visibility until the next write
)

// A replica is a client of one server.
type replica interface {
	// put returns once the server has synced the write, at the weakest level of replication that
	// the store offers.
	put(ctx context.Context, key string, value []byte) error
	// get reads the server's own copy, and returns nil if that has no such key.
	get(ctx context.Context, key string) ([]byte, error)
}

// A store starts a server at each site, and returns a client at each. All servers sync every write.
// If the store has a leader, that is the first server.
type store func(g *group, sites []site) ([]replica, error)

// stores returns a contender for each store, which calls measure with a new group.
func (b *bench) stores(ctx context.Context, measure func(*group, store) ([]float64, error)) []contender {
	measuring := func(start store) func() ([]float64, error) {
		return func() ([]float64, error) {
			return withGroup(ctx, func(g *group) ([]float64, error) { return measure(g, start) })
		}
	}
	return []contender{
		hearsay(measuring(b.build.replicas)),
		{name: "Redis", measure: measuring(startRedis)},
		{name: "NATS", measure: measuring(startNATS)},
		{name: "etcd", measure: measuring(startEtcd)},
	}
}

// visibility measures the time from the start of a write at one server until all the others have
// returned its value to a client.
func (b *bench) visibility(ctx context.Context) error {
	contenders := b.stores(ctx, func(g *group, start store) ([]float64, error) {
		replicas, err := start(g, slices.Repeat([]site{loopback}, servers))
		if err != nil {
			return nil, err
		}
		return timeWrites(g, replicas)
	})
	title := fmt.Sprintf("Write visible on %d servers: ", servers)
	return b.compare(ctx, []metric{{title: title + "p50 in ms"}, {title: title + "p99 in ms"}}, contenders)
}

// timeWrites returns the median and the 99th percentile of the time that writes take to spread, in
// ms.
func timeWrites(g *group, replicas []replica) ([]float64, error) {
	var times []float64
	value := make([]byte, valueBytes)
	for i := range warmUp + timedWrites {
		rand.Read(value)
		ctx, cancel := context.WithTimeout(g.ctx, patience)
		start := time.Now()
		err := spread(ctx, replicas, fmt.Sprint("key-", i), value)
		times = append(times, milliseconds(time.Since(start)))
		cancel()
		if err != nil {
			return nil, fmt.Errorf("write %d: %w", i+1, err)
		}
		if err := g.sleep(writePause); err != nil {
			return nil, err
		}
	}
	return []float64{median(times[warmUp:]), quantile(times[warmUp:], 0.99)}, nil
}

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

// spread writes at the first replica, and then polls each of the others until it returns the value.
//
// It sends one request at a time, because concurrent pollers would take the processors from the
// servers. It does not pause between polls, because Go rounds a short sleep up to about a
// millisecond.
func spread(ctx context.Context, replicas []replica, key string, value []byte) error {
	if err := replicas[0].put(ctx, key, value); err != nil {
		return err
	}
	for i := 1; i < len(replicas); {
		got, err := replicas[i].get(ctx, key)
		switch {
		case err != nil:
			return fmt.Errorf("server %d: %w", i, err)
		case bytes.Equal(got, value):
			i++
		case ctx.Err() != nil:
			return fmt.Errorf("server %d has not returned the value: %w", i, ctx.Err())
		}
	}
	return nil
}

// replicas starts a cluster of hearsay. It has the type store.
func (b build) replicas(g *group, sites []site) (all []replica, err error) {
	nodes, err := startHearsay(g, b, sites...)
	for _, n := range nodes {
		all = append(all, n)
	}
	return all, err
}

func (n *node) put(_ context.Context, key string, value []byte) error {
	_, _, err := send(n.client, "PUT", n.api+"/"+key, value, "X-KV-Namespace", namespace, "Hearsay-Write", "local")
	return err
}

func (n *node) get(_ context.Context, key string) ([]byte, error) {
	value, _, err := send(n.client, "GET", n.api+"/"+key, nil, "X-KV-Namespace", namespace)
	if status, ok := errors.AsType[*statusError](err); ok && status.code == http.StatusNotFound {
		return nil, nil
	}
	return value, err
}
