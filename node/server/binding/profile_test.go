package binding_test

import (
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
)

func workersKV(t *testing.T, cfg profile.Config) testClient {
	cfg.Default = profile.WorkersKV
	return startOn(t, apitest.NewWithProfile(t, cfg), api.Options{CreateNamespaces: true})
}

// A node without peers returns stale values only under profile.Unpromised, where it does not show a
// client's own writes at once.
func TestCache(t *testing.T) {
	const status = "CF-Cache-Status"
	c := workersKV(t, profile.Config{OwnWrites: profile.Unpromised})

	// The absence of a key is cached for 60 s, whichever way it is read.
	c.want("404 Not Found", "", "GET", "/k", "").wantHeader(t, status, "MISS").wantHeader(t, "Hearsay-Profile", "workers-kv")
	put := c.want("200 OK", "", "PUT", "/k", "1")
	c.backend.Advance(59 * time.Second)
	c.backend.Step()
	c.want("404 Not Found", "", "GET", "/k", "").wantHeader(t, status, "HIT").
		wantHeader(t, "Hearsay-Consistency", "stale").wantHeader(t, "Hearsay-Staleness", "59.500").wantHeader(t, "Hearsay-Version", "")
	c.want("404 Not Found", "", "GET", "/mf/demo", "", "MF-URL", "https://fake-host/k").wantHeader(t, status, "HIT")
	c.want("200 OK", `{"k":null}`+"\n", "POST", "/bulk/get", `{"keys":["k"]}`)

	// A read with a condition bypasses the cache.
	c.want("200 OK", "1", "GET", "/k", "", "Hearsay-Bookmark", put.header.Get("Hearsay-Bookmark"))
	c.want("200 OK", "1", "GET", "/k", "", "Hearsay-Max-Staleness", "5")
	c.want("200 OK", "1", "GET", "/k", "", "Hearsay-On-Stale", "refuse")

	// The cache_ttl of each read says how old a cached value may be.
	c.backend.Advance(time.Second)
	c.want("200 OK", "1", "GET", "/k?cache_ttl=999999999999999", "").wantHeader(t, status, "MISS")
	c.want("200 OK", "", "PUT", "/k?expiration_ttl=200", "2")
	c.backend.Advance(100 * time.Second)
	c.want("200 OK", "1", "GET", "/k?cache_ttl=101", "")
	c.backend.Advance(time.Second)
	c.want("200 OK", "2", "GET", "/k?cache_ttl=3600", "")

	// A cached value still expires on time, 200 s after its put.
	c.backend.Advance(99 * time.Second)
	c.want("404 Not Found", "", "GET", "/k?cache_ttl=3600", "").wantHeader(t, status, "HIT")
}

func TestListLagsBehindOwnWrite(t *testing.T) {
	const (
		empty       = `{"keys":[],"list_complete":true}` + "\n"
		listed      = `{"keys":[{"name":"k"}],"list_complete":true}` + "\n"
		consistency = "Hearsay-Consistency"
	)
	for _, p := range []profile.Profile{profile.WorkersKV, profile.Adversarial} {
		t.Run(p.String(), func(t *testing.T) {
			var stale []profile.StaleRead
			c := startOn(t, apitest.NewWithProfile(t, profile.Config{Default: p}), api.Options{
				CreateNamespaces: true, StaleRead: func(s profile.StaleRead) { stale = append(stale, s) },
			})
			put := c.want("200 OK", "", "PUT", "/k", "1")
			c.backend.Advance(20 * time.Second)
			c.backend.AwaitLease()
			c.want("200 OK", "1", "GET", "/k", "").wantHeader(t, consistency, "region")
			c.want("200 OK", empty, "GET", "/?prefix=other", "").wantHeader(t, consistency, "region")

			hidden := url.Values{"key": {"k"}, "shown": {""}, "held": {put.header.Get("Hearsay-Version")}}.Encode()
			got := c.want("200 OK", empty, "GET", "/", "").wantHeader(t, consistency, "stale").wantHeader(t, "Hearsay-Hidden", hidden)
			if seconds, err := strconv.ParseFloat(got.header.Get("Hearsay-Staleness"), 64); err != nil || seconds < 20 {
				t.Errorf("Hearsay-Staleness is %v, %v; want at least the 20 s since the write", seconds, err)
			}
			if len(stale) != 1 {
				t.Fatalf("the stale reads are %v, want one", stale)
			}
			if s := stale[0]; s.Key.Name != "k" || !s.List {
				t.Errorf("the stale read is %v, want the list of k", s)
			}

			for _, condition := range [][]string{
				{"Hearsay-On-Stale", "refuse"}, {"Hearsay-Max-Staleness", "50"}, {"Hearsay-Bookmark", put.header.Get("Hearsay-Bookmark")},
			} {
				c.want("200 OK", listed, "GET", "/", "", condition...).wantHeader(t, consistency, "region")
			}

			c.backend.Advance(40 * time.Second)
			c.backend.AwaitLease()
			c.want("200 OK", listed, "GET", "/", "").wantHeader(t, consistency, "region")
		})
	}
}

func TestOneWriteASecond(t *testing.T) {
	c := workersKV(t, profile.Config{})
	c.want("200 OK", "", "PUT", "/k", "1", "Hearsay-Request", "first")
	c.backend.Advance(time.Second - time.Nanosecond)
	c.want("200 OK", "", "PUT", "/k", "1", "Hearsay-Request", "first") // a retry is not a second write
	c.want("429 Too Many Requests", "", "PUT", "/k", "2").wantHeader(t, "Retry-After", "1")
	c.want("429 Too Many Requests", "", "DELETE", "/k", "")
	c.want("200 OK", "1", "GET", "/k", "")

	c.backend.Advance(time.Nanosecond)
	var accepted atomic.Int32
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			if c.do("PUT", "/k", "3").status == "200 OK" {
				accepted.Add(1)
			}
		})
	}
	writers.Wait()
	if accepted.Load() != 1 {
		t.Errorf("%d concurrent writes were accepted, want 1", accepted.Load())
	}
	c.want("200 OK", "3", "GET", "/k", "")
}

func TestQuota(t *testing.T) {
	c := workersKV(t, profile.Config{Quota: profile.Quota{1, 1, 1, 1}})
	sinceMidnight := apitest.Epoch * time.Second % (24 * time.Hour)
	c.backend.Advance(24*time.Hour - sinceMidnight)
	requests := []struct{ method, path, operation string }{
		{"GET", "/absent", "get"},
		{"PUT", "/a", "put"},
		{"DELETE", "/b", "delete"},
		{"GET", "/", "list"},
	}
	for day := range 2 {
		for _, q := range requests {
			if got := c.do(q.method, q.path, ""); got.status != "200 OK" && got.status != "404 Not Found" {
				t.Errorf("day %d: the first %v got %s", day, q, got.status)
			}
		}
		c.backend.Advance(24*time.Hour - time.Nanosecond)
		for _, q := range requests {
			got := c.want("429 KV "+q.operation+"() limit exceeded for the day.", "", q.method, q.path, "")
			if !strings.Contains(got.body, "10048") {
				t.Errorf("day %d: the second %v got %s, want code 10048", day, q, got.body)
			}
		}
		c.backend.Advance(time.Nanosecond)
	}
}

func TestRateLimitedWriteUsesNoQuota(t *testing.T) {
	c := workersKV(t, profile.Config{Quota: profile.Quota{profile.Writes: 2}})
	c.want("200 OK", "", "PUT", "/k", "1")
	c.want("429 Too Many Requests", "", "PUT", "/k", "2")
	c.backend.Advance(time.Second)
	c.want("200 OK", "", "PUT", "/k", "3")
}

// Node.js, and therefore wrangler, rejects a response with more than 16 KiB of headers.
func TestLongHiddenKeysFitTheHeaders(t *testing.T) {
	c := workersKV(t, profile.Config{OwnWrites: profile.Unpromised})
	var keys []string
	for i := range profile.MaxStaleReads {
		key := strings.Repeat("é", 255) + string(rune('a'+i))
		c.want("404 Not Found", "", "GET", "/"+key, "")
		c.want("200 OK", "", "PUT", "/"+key, "v")
		keys = append(keys, key)
	}
	hidden := c.do("POST", "/bulk/get", `{"keys":["`+strings.Join(keys, `","`)+`"]}`).header["Hearsay-Hidden"]
	if size := len(strings.Join(hidden, "")); size == 0 || size > 2<<10 {
		t.Errorf("Hearsay-Hidden has %d bytes, want some and at most 2 KiB", size)
	}
}
