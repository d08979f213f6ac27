package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
)

var listedKeys = flag.Int("keys", 10_000, "keys in each store of BenchmarkWorkerd, a multiple of 10,000")

const (
	connections = 16     // requests that run at once
	bulkKeys    = 10_000 // keys in one bulk put, and in one round of gets
	callsInTurn = 1000   // calls that one store gets before the next store has its turn
	valueBytes  = 256    // as in bench.mjs
	keysInPage  = 1000   // of a list
)

// stores has the bindings of bench.mjs. The first one is the baseline.
var stores = []struct{ name, binding string }{{"bare", "BARE"}, {"hearsay", "KV"}, {"miniflare", "LOCAL"}}

// BenchmarkWorkerd measures one Worker on one workerd, with three stores behind its bindings.
func BenchmarkWorkerd(b *testing.B) {
	bare := httptest.NewServer(bareStore(b))
	defer bare.Close()
	api := startNode(b)
	p := newProject(b, current.install(b), api)
	w := p.serve(b, "node", "miniflare.mjs", "bench.mjs", toJSON(b, object{"KV": api, "BARE": bare.URL}))

	puts := make(turns) // they fill the stores, so they run exactly once
	for first := 0; first < *listedKeys; first += callsInTurn {
		puts.take(b, w, "put", first, callsInTurn, valueBytes)
	}
	b.Run("put", func(b *testing.B) { puts.report(b, callsInTurn) })
	b.Run("get", func(b *testing.B) {
		gets := make(turns)
		for b.Loop() {
			for first := 0; first < bulkKeys; first += callsInTurn {
				gets.take(b, w, "get", first, callsInTurn, valueBytes)
			}
		}
		gets.report(b, callsInTurn)
	})
	b.Run("list", func(b *testing.B) {
		lists := make(turns)
		for b.Loop() {
			lists.take(b, w, "list", 0, 1, *listedKeys)
		}
		lists.report(b, *listedKeys)
	})
	// Only the REST API has a bulk put, so workerd and Miniflare take no part.
	b.Run("bulk-put", func(b *testing.B) {
		id := strings.TrimSpace(p.run(b, "hearsay", "kv", "namespace", "create", time.Now().String()))
		pairs := make([]object, bulkKeys)
		for i := range pairs {
			pairs[i] = object{"key": benchKey(i), "value": strings.Repeat("v", valueBytes)}
		}
		body := toJSON(b, pairs)
		for b.Loop() {
			var answer struct{ Result object }
			err := fetch(http.MethodPut, api+"/client/v4/accounts/local/storage/kv/namespaces/"+id+"/bulk", body, &answer)
			if err != nil || answer.Result["successful_key_count"] != float64(bulkKeys) {
				b.Fatalf("the bulk put returned %v, %v; want %d successful keys", answer, err, bulkKeys)
			}
		}
	})
}

// turns has the seconds of each turn by store. Short turns expose all stores to the same noise.
type turns map[string][]float64

// take makes n requests to each store, for the keys from first on. Each request must return want.
func (t turns) take(b *testing.B, w worker, operation string, first, n, want int) {
	turn := first / n
	for i := range stores {
		s := stores[(i+turn)%len(stores)] // each turn begins with another store
		var g errgroup.Group
		g.SetLimit(connections)
		began := time.Now()
		for key := first; key < first+n; key++ {
			g.Go(func() error {
				var got int
				err := fetch(http.MethodGet, fmt.Sprintf("%s/%s/%s/%d", w, s.binding, operation, key), "", &got)
				if err == nil && got != want {
					return fmt.Errorf("got %d, want %d", got, want)
				}
				return err
			})
		}
		if err := g.Wait(); err != nil {
			b.Fatalf("%s at %s: %v", operation, s.name, err)
		}
		t[s.name] = append(t[s.name], time.Since(began).Seconds())
	}
}

func (t turns) report(b *testing.B, keysInTurn int) {
	median := func(store string) float64 { return slices.Sorted(slices.Values(t[store]))[len(t[store])/2] }
	b.ReportMetric(0, "ns/op")
	for _, s := range stores {
		b.ReportMetric(float64(keysInTurn)/median(s.name), s.name+"-keys/s")
	}
	for _, s := range stores[1:] {
		b.ReportMetric(median("bare")/median(s.name), s.name+"/bare")
	}
}

var pooled = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}}

func fetch(method, url, body string, answer any) error {
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := pooled.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(resp.Body).Decode(answer)
}

func benchKey(i int) string { return fmt.Sprintf("key%06d", i) }

// bareStore stores nothing, and sends prepared answers.
func bareStore(b *testing.B) http.HandlerFunc {
	value := strings.Repeat("v", valueBytes)
	var pages []string
	var keys []object
	for i := range *listedKeys {
		keys = append(keys, object{"name": benchKey(i)})
		if len(keys) == keysInPage {
			page := object{"keys": keys, "list_complete": i+1 == *listedKeys, "cursor": strconv.Itoa(len(pages) + 1)}
			pages = append(pages, toJSON(b, page))
			keys = nil
		}
	}
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/octet-stream")
		switch {
		case r.Method == http.MethodPut:
			_, _ = io.Copy(io.Discard, r.Body)
		case r.URL.Path == "/":
			n, _ := strconv.Atoi(r.FormValue("cursor"))
			fmt.Fprint(w, pages[n])
		default:
			fmt.Fprint(w, value)
		}
	}
}
