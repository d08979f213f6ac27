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
	"time"

	"hearsay/cmd/internal/e2e/harness"
)

const (
	statusOK = "200 OK"
	// statusBehind begins the status line of a node that refuses a bookmark for now.
	statusBehind = "503 The node does not have all writes of the bookmark yet"

	// These are the times for which a request lets a node wait for writes.
	noWait    = time.Duration(0)
	briefWait = 20 * time.Millisecond
	longWait  = time.Minute
)

// seconds formats a duration for a header such as Hearsay-Wait.
func seconds(d time.Duration) string { return fmt.Sprint(d.Seconds()) }

// A sessionClient reads and writes the key "hello", and passes its bookmark along.
type sessionClient struct{ bookmark string }

func (c *sessionClient) get(t *testing.T, api string, wait time.Duration) (status, value string) {
	t.Helper()
	return c.send(t, http.MethodGet, api, "", wait)
}

func (c *sessionClient) put(t *testing.T, api, value string, wait time.Duration) (status string) {
	t.Helper()
	status, _ = c.send(t, http.MethodPut, api, value, wait)
	return status
}

func (c *sessionClient) send(t *testing.T, method, api, body string, wait time.Duration) (status, answer string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, api+"/hello", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-KV-Namespace", "notes")
	req.Header.Set("Hearsay-Wait", seconds(wait))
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

// A roamingSession is a cluster of three regions with two clients that move between them: an HTTP
// client, and 'hearsay kv key' with a bookmark file.
type roamingSession struct {
	cluster *cluster
	apis    map[string]string // by region

	client       sessionClient
	lastValue    string // that client has put
	bookmarkFile string
}

const (
	homeRegion     = "us-east"
	isolatedRegion = "eu-west" // receives nothing during the partition
)

// A client hops between regions, one of which receives nothing. With its bookmark, it reads what it
// wrote or gets a 503.
func TestSessionRoamsDuringAPartition(t *testing.T) {
	t.Parallel()
	s := &roamingSession{
		cluster:      startDev(t, 3, 1),
		apis:         make(map[string]string),
		bookmarkFile: filepath.Join(t.TempDir(), "bookmark"),
	}
	for _, r := range s.cluster.Endpoints().Regions {
		s.apis[r.Name] = r.Nodes[0].API
	}
	must(t, "kv", "namespace", "create", "notes", "--api", s.apis[homeRegion])
	t.Run("before the partition", s.testConnected)

	for region := range s.apis {
		if region != isolatedRegion {
			must(t, "chaos", "cut", region, isolatedRegion, "--admin", s.cluster.URL())
		}
	}
	t.Run("no region returns an older value", s.testRoaming)
	t.Run("the isolated region", s.testIsolatedRegion)
	t.Run("a read waits for the healing", s.testHealing)
	t.Run("the bookmark file", s.testBookmarkFile)
}

// kvKey returns the arguments of 'hearsay kv key' at a region, with the session's bookmark file.
func (s *roamingSession) kvKey(region string, args ...string) []string {
	flags := []string{"-n", "notes", "--bookmark-file", s.bookmarkFile, "--api", s.apis[region]}
	return slices.Concat([]string{"kv", "key"}, args, flags)
}

func (s *roamingSession) put(t *testing.T, region, value string) {
	t.Helper()
	if status := s.client.put(t, s.apis[region], value, longWait); status != statusOK {
		t.Fatalf("put at %s: %s", region, status)
	}
	s.lastValue = value
}

// checkFresh checks that a get at a region has returned the client's last write.
func (s *roamingSession) checkFresh(t *testing.T, region, status, value string) {
	t.Helper()
	if status != statusOK || value != s.lastValue {
		t.Errorf("get at %s: %s %q, want %q", region, status, value, s.lastValue)
	}
}

func (s *roamingSession) testConnected(t *testing.T) {
	s.put(t, homeRegion, "initial")
	for region, api := range s.apis {
		status, value := s.client.get(t, api, longWait)
		s.checkFresh(t, region, status, value)
	}
}

func (s *roamingSession) testRoaming(t *testing.T) {
	for round := range 5 {
		for writer := range s.apis {
			if writer == isolatedRegion {
				continue
			}
			s.put(t, writer, fmt.Sprintf("%d by way of %s", round, writer))
			for reader, api := range s.apis {
				switch status, value := s.client.get(t, api, briefWait); {
				case strings.HasPrefix(status, statusBehind): // any region may refuse while the write is on its way
				case reader == isolatedRegion:
					t.Errorf("get at %s: %s %q, want a 503", reader, status, value)
				default:
					s.checkFresh(t, reader, status, value)
				}
			}
		}
	}
}

func (s *roamingSession) testIsolatedRegion(t *testing.T) {
	api := s.apis[isolatedRegion]
	var otherSession sessionClient
	status, value := otherSession.get(t, api, noWait)
	if status != statusOK {
		t.Errorf("get without a bookmark: %s", status)
	}
	if value == s.lastValue {
		t.Errorf("get without a bookmark returns the new value %q, so the cut does not work", value)
	}

	if status := s.client.put(t, api, "blind", noWait); !strings.HasPrefix(status, "503 ") {
		t.Errorf("put: %s, want a 503, because the client has seen more than the region", status)
	}

	must(t, s.kvKey(homeRegion, "put", "news", "1")...)
	r := hearsay(t, s.kvKey(isolatedRegion, "get", "news")...)
	if r.code == exitOK {
		t.Errorf("kv key get --bookmark-file returns %q, want an error", r.stdout)
	}
	wantText(t, r.stderr, "--wait")
}

func (s *roamingSession) testHealing(t *testing.T) {
	waiting := make(chan result, 1)
	go func() {
		waiting <- hearsay(t, s.kvKey(isolatedRegion, "get", "news", "--wait", harness.Patience.String())...)
	}()
	// The partition must outlast the 2 s that a node waits by default, or the command would succeed
	// without --wait.
	const beyondDefaultWait = 2500 * time.Millisecond
	<-time.After(beyondDefaultWait)
	must(t, "chaos", "heal", "--admin", s.cluster.URL())
	if r := <-waiting; r.stdout != "1" {
		t.Errorf("kv key get --wait --bookmark-file = %+v, want it to wait until the partition heals", r)
	}

	status, value := s.client.get(t, s.apis[isolatedRegion], longWait)
	s.checkFresh(t, isolatedRegion, status, value)
}

func (s *roamingSession) testBookmarkFile(t *testing.T) {
	must(t, s.kvKey(isolatedRegion, "put", "hello", "again")...)
	if got := must(t, s.kvKey(homeRegion, "get", "hello")...); got != "again" {
		t.Errorf("kv key get at %s = %q, want what was put at %s", homeRegion, got, isolatedRegion)
	}

	if err := os.WriteFile(s.bookmarkFile, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := hearsay(t, s.kvKey(homeRegion, "get", "hello")...)
	wantText(t, r.stderr, "--bookmark-file "+s.bookmarkFile+": ", "remove the file")
}
