package cluster

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
)

// A sessionClient passes its bookmark along.
type sessionClient struct{ bookmark string }

// ask makes a request for the key hello, which may wait for the given number of seconds.
func (c *sessionClient) ask(t *testing.T, method, api, body, wait string) (status, answer string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, api+"/hello", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-KV-Namespace", "notes")
	req.Header.Set("Hearsay-Wait", wait)
	if c.bookmark != "" {
		req.Header.Set("Hearsay-Bookmark", c.bookmark)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	if bookmark := resp.Header.Get("Hearsay-Bookmark"); bookmark != "" {
		c.bookmark = bookmark
	}
	return resp.Status, string(text)
}

// A client hops between regions, one of which receives nothing. With its bookmark, it reads
// what it wrote or gets a 503.
func TestSessionRoamsDuringAPartition(t *testing.T) {
	t.Parallel()
	c := startDev(t, 3, 1)
	apis := map[string]string{}
	for _, r := range c.Endpoints().Regions {
		apis[r.Name] = r.Nodes[0].API
	}
	first := c.Endpoints().Regions[0].Name
	const isolated = "eu-west"
	must(t, "kv", "namespace", "create", "notes", "--api", apis[first])
	var client sessionClient
	if status, _ := client.ask(t, "PUT", apis[first], "0", "60"); status != "200 OK" {
		t.Fatalf("put at %s: %s", first, status)
	}
	for name, api := range apis {
		if status, got := client.ask(t, "GET", api, "", "60"); status != "200 OK" || got != "0" {
			t.Fatalf("get at %s: %s %q, want 0", name, status, got)
		}
	}

	for name := range apis {
		if name != isolated {
			must(t, "chaos", "cut", name, isolated, "--admin", c.URL())
		}
	}
	last := ""
	for i := range 5 {
		for name, api := range apis {
			if name == isolated {
				continue
			}
			last = fmt.Sprintf("%d by way of %s", i, name)
			if status, _ := client.ask(t, "PUT", api, last, "60"); status != "200 OK" {
				t.Fatalf("put at %s: %s", name, status)
			}
			for other, api := range apis {
				status, got := client.ask(t, "GET", api, "", "0.02")
				late := strings.HasPrefix(status, "503 The node does not have all writes of the bookmark yet")
				fresh := status == "200 OK" && got == last
				if !late && (other == isolated || !fresh) {
					t.Errorf("get at %s of what was put at %s: %s %q, want %q, or at %s a 503", other, name, status, got, last, isolated)
				}
			}
		}
	}
	if status, got := (&sessionClient{}).ask(t, "GET", apis[isolated], "", "0"); status != "200 OK" || got == last {
		t.Errorf("get at %s without a bookmark: %s %q, want an old value, which shows that the cut works", isolated, status, got)
	}
	if status, _ := client.ask(t, "PUT", apis[isolated], "blind", "0"); !strings.HasPrefix(status, "503 ") {
		t.Errorf("put at %s: %s, want a 503, because the client has seen more", isolated, status)
	}

	bookmarkFile := filepath.Join(t.TempDir(), "bookmark")
	// inSession returns the arguments of 'hearsay kv key' at a region, with the bookmark in bookmarkFile.
	inSession := func(region string, args ...string) []string {
		return slices.Concat([]string{"kv", "key"}, args, []string{"-n", "notes", "--bookmark-file", bookmarkFile, "--api", apis[region]})
	}
	must(t, inSession(first, "put", "news", "1")...)
	if r := hearsay(t, inSession(isolated, "get", "news")...); r.code == exitOK || !strings.Contains(r.stderr, "--wait") {
		t.Errorf("kv key get --bookmark-file at %s = %+v, want an error that names --wait", isolated, r)
	}

	behind := make(chan result, 1)
	go func() {
		behind <- hearsay(t, inSession(isolated, "get", "news", "--wait", harness.Patience.String())...)
	}()
	client.ask(t, "GET", apis[isolated], "", "2.5") // nodes give up after 2 s by default
	must(t, "chaos", "heal", "--admin", c.URL())
	if r := <-behind; r.stdout != "1" {
		t.Errorf("kv key get --wait --bookmark-file at %s = %+v, want it to wait until the partition heals", isolated, r)
	}
	if status, got := client.ask(t, "GET", apis[isolated], "", "60"); status != "200 OK" || got != last {
		t.Errorf("get at %s after heal: %s %q, want %q", isolated, status, got, last)
	}

	must(t, inSession(isolated, "put", "hello", "again")...)
	if got := must(t, inSession(first, "get", "hello")...); got != "again" {
		t.Errorf("kv key get --bookmark-file at %s = %q, want what was put at %s", first, got, isolated)
	}
	if err := os.WriteFile(bookmarkFile, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := hearsay(t, inSession(first, "get", "hello")...)
	if !containsAll(r.stderr, "--bookmark-file "+bookmarkFile+": ", "remove the file") {
		t.Errorf("kv key get with a damaged bookmark says %q, want the file's name and what to do", r.stderr)
	}
}
