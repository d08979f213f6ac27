package cluster

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/kv/profile"
	"hearsay/node/wan"
)

// An ageCase is a row of the table of read ages in node/kv/profile/DESIGN.md. Its reads are paths,
// with KEY for the key.
type ageCase struct {
	name, documented string
	node             int           // the node that reads; node 0 writes
	absent           bool          // the key has no value at first
	before, after    string        // the read before the write, and those after it
	spread           time.Duration // the period after the first read over which the writes are spread
}

// BenchmarkReadAges prints how long HTTP clients get stale values under workers-kv. It takes two
// minutes.
func BenchmarkReadAges(b *testing.B) {
	cfg := harness.DevConfig(3, 2, wan.AWS(), b.TempDir())
	cfg.Node.Profile.Default = profile.WorkersKV
	cfg.Node.Node.PropagationBound = time.Minute // the default
	c, err := startCluster(b.Context(), cfg)
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()

	const (
		virginia, tokyo = 1, 4 // the indexes of the nodes that read
		keys            = 21   // for each case

		get, get30, get120 = "/KEY", "/KEY?cache_ttl=30", "/KEY?cache_ttl=120"
		list               = "/?prefix=KEY"
	)
	cases := []ageCase{
		{"Tokyo had read the key", "up to 60 s", tokyo, false, get, get, time.Minute},
		{`Tokyo had read "not found"`, "up to 60 s", tokyo, true, get, get, time.Minute},
		{"Tokyo reads with `cacheTtl: 30`", "up to 30 s", tokyo, false, get30, get30, 30 * time.Second},
		{"Tokyo reads with `cacheTtl: 120`", "up to 120 s", tokyo, false, get120, get120, 2 * time.Minute},
		{"Tokyo had read with 120, and now reads with 30", "up to 30 s", tokyo, false, get120, get30, 30 * time.Second},
		{"Tokyo lists a new key", "up to 60 s", tokyo, true, list, list, time.Minute},
		{"Virginia lists a new key, at its other node", "up to 60 s", virginia, true, list, list, time.Minute},
		{"Virginia had read the key, at its other node", "usually at once", virginia, false, get, get, time.Minute},
	}
	askBinding(b, "PUT", c.Nodes()[0].APIAddr()+"/creates-the-namespace", "", "all")
	ages := make([][keys]float64, len(cases))
	var clients sync.WaitGroup
	for i, row := range cases {
		for k := range keys {
			clients.Go(func() {
				ages[i][k] = row.measure(b, c, fmt.Sprintf("%d-%02d", i, k), row.spread*time.Duration(k)/keys).Seconds()
			})
		}
	}
	clients.Wait()

	table := "\n| after a write in Virginia | documented | least | median | most |\n|---|---|--:|--:|--:|\n"
	for i, row := range cases {
		sorted := slices.Sorted(slices.Values(ages[i][:]))
		table += fmt.Sprintf("| %s | %s | %.0f s | %.0f s | %.0f s |\n",
			row.name, row.documented, sorted[0], sorted[keys/2], sorted[keys-1])
	}
	b.Log(table)
}

// measure reads key, writes it after delay, and returns how long after that write the last old read
// began.
func (a ageCase) measure(b *testing.B, c *cluster, key string, delay time.Duration) (age time.Duration) {
	writer := c.Nodes()[0].APIAddr() + "/" + key
	read := func(path string) string {
		return askBinding(b, "GET", c.Nodes()[a.node].APIAddr()+strings.Replace(path, "KEY", key, 1), "", "")
	}
	if !a.absent {
		askBinding(b, "PUT", writer, "old", "all")
	}
	<-time.After(profile.MaxReplicationDelay) // so that the first read shows the old value, and the key accepts a write
	old := read(a.before)
	<-time.After(delay)
	askBinding(b, "PUT", writer, "new", "region")
	const pollInterval, maxAge = 250 * time.Millisecond, 5 * time.Minute
	written := time.Now()
	for !b.Failed() && age < maxAge {
		began := time.Since(written)
		if read(a.after) != old {
			break
		}
		age = began
		<-time.After(pollInterval)
	}
	return age
}

// askBinding sends a request of a binding, and returns the body of the response.
func askBinding(b *testing.B, method, url, body, level string) string {
	req, _ := http.NewRequestWithContext(b.Context(), method, "http://"+url, strings.NewReader(body)) // the URL is valid
	req.Header.Set("X-KV-Namespace", "ages")
	req.Header.Set("Hearsay-Write", level)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		b.Error(err)
		return ""
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || (resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotFound) {
		b.Errorf("%s %s: %s, %v", method, url, resp.Status, err)
	}
	return string(text)
}
