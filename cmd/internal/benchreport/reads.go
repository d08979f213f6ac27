package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"os"
	"time"
)

var readsFigure = &figure{
	file:   "reads-by-keys.svg",
	title:  "Reads at one node, with a cache of 64 MiB",
	xLabel: "keys of 256 bytes",
	yLabel: "reads per second",
}

// baselineKeys is the number of keys at which reads are compared with a bare net/http handler.
const baselineKeys = 10_000

// reads measures GET requests at a single node, whose data grows until it is four times as large as
// the cache. With baselineKeys it also measures a bare net/http handler that sends the same
// response.
func (b *bench) reads(ctx context.Context) error {
	os.Setenv("HEARSAY_CACHE_SIZE", "64")
	defer os.Unsetenv("HEARSAY_CACHE_SIZE")
	_, err := withGroup(ctx, func(g *group) (any, error) { return nil, b.readsIn(g) })
	return err
}

func (b *bench) readsIn(g *group) error {
	cluster, err := startHearsay(g, b.build, loopback)
	if err != nil {
		return err
	}
	n := cluster[0]
	stored := 0
	for _, keys := range []int{1000, baselineKeys, 100_000, 1_000_000} {
		gets := load{method: "GET", keys: keys, connections: 16}
		if err := n.fill(g, stored+1, keys); err != nil {
			return err
		}
		stored = keys
		contenders := []contender{hearsay(func() ([]float64, error) { return n.measureAfresh(g, gets) })}
		if keys == baselineKeys {
			url, err := imitate(g, n)
			if err != nil {
				return err
			}
			contenders = append(contenders, contender{name: "`net/http`", measure: func() ([]float64, error) { return gets.run(g, url) }})
		}
		metrics := []metric{{title: english.Sprintf("Reads per second, %d keys", keys), figure: readsFigure, x: keys}}
		if err := b.compare(g.ctx, metrics, contenders); err != nil {
			return err
		}
	}
	return nil
}

// measureAfresh restarts the node, warms its caches, and applies the load. With a new process for
// each run, a single slow process cannot decide all rounds.
func (n *node) measureAfresh(g *group, l load) ([]float64, error) {
	if err := n.restart(); err != nil {
		return nil, err
	}
	if _, _, err := g.run(n.Path, "cluster", "ready", "--admin", n.admin, "--wait", patience.String()); err != nil {
		return nil, err
	}
	// The kernel may have evicted the tables from its page cache while the other contenders ran. A
	// table that a compaction deletes meanwhile does not matter.
	if _, _, err := g.run("sh", "-c", `find "$0" -name '*.sst' -exec cat {} + >/dev/null || true`, n.Dir); err != nil {
		return nil, err
	}
	if _, err := l.run(g, n.api); err != nil {
		return nil, err
	}
	return l.run(g, n.api)
}

// fill puts the keys from first to last, and waits until the node is idle.
func (n *node) fill(g *group, first, last int) error {
	if err := n.putInBulk(g, first, last, maxBulk, numberedKey); err != nil {
		return err
	}
	return g.awaitCalm()
}

// maxBulk is the most keys that a bulk put may have.
const maxBulk = 10_000

// putInBulk gives the keys from key(first) to key(last) random values, which do not compress.
func (n *node) putInBulk(g *group, first, last, perRequest int, key func(int) string) error {
	type pair struct {
		Key    string `json:"key"`
		Value  []byte `json:"value"`
		Base64 bool   `json:"base64"`
	}
	for ; first <= last && g.ctx.Err() == nil; first += perRequest {
		pairs := make([]pair, min(perRequest, last-first+1))
		for i := range pairs {
			pairs[i] = pair{Key: key(first + i), Value: make([]byte, valueBytes), Base64: true}
			rand.Read(pairs[i].Value)
		}
		body, err := json.Marshal(pairs)
		if err != nil {
			return err
		}
		if _, _, err := request("PUT", n.api+namespaces+"/"+n.namespaceID+"/bulk", body, "Content-Type", "application/json"); err != nil {
			return err
		}
	}
	return g.ctx.Err()
}

// imitate starts a bare net/http server that always sends the headers and the body of one of n's
// responses, and returns its URL.
func imitate(g *group, n *node) (string, error) {
	body, header, err := request("GET", n.api+"/key-1", nil, "X-KV-Namespace", namespace)
	if err != nil {
		return "", err
	}
	header.Del("Date") // net/http adds it
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		maps.Copy(w.Header(), header)
		w.Write(body)
	})}
	go func() { _ = server.Serve(listener) }() // wrk reports a server that does not respond
	g.atEnd(func() { server.Close() })
	return "http://" + listener.Addr().String(), nil
}
