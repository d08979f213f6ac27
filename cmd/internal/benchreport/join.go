package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"time"
)

const (
	joinKeys    = 1_000_000
	checkedKeys = 100 // how many of them are read at the new node
)

// join measures how fast one node loads a million keys in random order, and how fast an empty node
// then copies them.
func (b *bench) join(ctx context.Context) error {
	os.Setenv("HEARSAY_CACHE_SIZE", "128")
	defer os.Unsetenv("HEARSAY_CACHE_SIZE")
	metrics := []metric{
		{title: "Loading: keys per second"},
		{title: "Loading: keys per second of processor time"},
		{title: "Joining: keys per second"},
		{title: "Joining: keys per second of processor time"},
	}
	measure := func() ([]float64, error) {
		return withGroup(ctx, func(g *group) ([]float64, error) { return loadAndJoin(g, b.build) })
	}
	return b.compare(ctx, metrics, []contender{hearsay(measure)})
}

func loadAndJoin(g *group, b build) ([]float64, error) {
	nodes, err := startHearsay(g, b, loopback)
	if err != nil {
		return nil, err
	}
	donor := nodes[0]
	start := time.Now()
	if err := donor.putInBulk(g, 1, joinKeys, maxBulk, scatteredKey); err != nil {
		return nil, err
	}
	loading, err := donor.keyRates(g, time.Since(start))
	if err != nil {
		return nil, err
	}

	start = time.Now()
	joiner, err := startNode(g, b, loopback, 1, freeAddress(), []string{donor.peer})
	if err != nil {
		return nil, err
	}
	if _, _, err := g.run(joiner.Path, "cluster", "ready", "--admin", joiner.admin, "--wait", "10m"); err != nil {
		return nil, err
	}
	took := time.Since(start)
	for i := joinKeys; i > 0; i -= joinKeys / checkedKeys {
		if _, _, err := request("GET", joiner.api+"/"+scatteredKey(i), nil, "X-KV-Namespace", namespace); err != nil {
			return nil, fmt.Errorf("the new node is ready, but lacks a key: %w", err)
		}
	}
	joining, err := joiner.keyRates(g, took)
	return slices.Concat(loading, joining), err
}

// scatteredKey returns key number i of a sequence whose order is random.
func scatteredKey(i int) string { return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, i))) }

// keyRates returns the keys that the node has stored per second of elapsed time, and per second of
// its processor time. The latter includes the compactions that it had yet to do.
func (n *node) keyRates(g *group, elapsed time.Duration) ([]float64, error) {
	if err := g.awaitCalm(); err != nil {
		return nil, err
	}
	busy, err := cpuTime(n.Process.Pid)
	return []float64{joinKeys / elapsed.Seconds(), joinKeys / busy.Seconds()}, err
}
