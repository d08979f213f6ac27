package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/cmd/internal/proxy"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/nodetest"
	"hearsay/node/server/api/apitest"
)

// These figures are those of docs/http-api.md.
const (
	mostOrigins       = 160
	longestBookmark   = 14 << 10
	shortenedBookmark = 3 << 10
)

// bookmarkNamespace is the namespace that config.capnp binds.
const bookmarkNamespace = "workers"

// sessionWith returns a client at us-east that has just seen writes of this many origins, including
// that of its node.
func sessionWith(c *nodetest.Cluster, origins int) *client.Client {
	seen := apitest.BookmarkOfOrigins(origins-1, time.Now())
	session := c.Client("us-east")
	session.Session = &client.Session{Bookmark: c.NodesOf("us-east")[0].BookmarkKey().Seal(seen)}
	return session
}

func mustPut(t *testing.T, c *client.Client, key string, opts ...client.WriteOption) {
	t.Helper()
	if _, err := c.Put(t.Context(), bookmarkNamespace, key, []byte("v"), opts...); err != nil {
		t.Fatalf("put: %v", err)
	}
}

func mustGet(t *testing.T, c *client.Client, key string) {
	t.Helper()
	if _, err := c.Get(t.Context(), bookmarkNamespace, key); err != nil {
		t.Fatalf("get: %v", err)
	}
}

// beginSession returns a client at us-east whose first request, which has no bookmark, has read
// key.
func beginSession(t *testing.T, c *nodetest.Cluster, key string) *client.Client {
	t.Helper()
	session := c.Client("us-east")
	session.Session = &client.Session{}
	mustGet(t, session, key)
	return session
}

// wantSummaryRefused checks that the node of c refuses its bookmark, says why, and says how to go
// on.
func wantSummaryRefused(t *testing.T, c client.Client) {
	t.Helper()
	c.ReadWait = time.Millisecond
	_, err := c.Get(t.Context(), bookmarkNamespace, "k")
	if !errors.Is(err, client.ErrUnavailable) {
		t.Fatalf("get = %v, want status 503", err)
	}
	for _, want := range []string{"needs news of every member", "go on without Hearsay-Bookmark"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("get = %v, want %q in it", err, want)
		}
	}
}

func TestSessionBesideASilentMember(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t)
	c.Isolate("eu-west")

	session := sessionWith(c, mostOrigins)
	mustPut(t, session, "k")
	mustGet(t, session, "k")
	mustGet(t, beginSession(t, c, "k"), "k") // it inherits the writer's bookmark

	tooLong := sessionWith(c, mostOrigins+1)
	mustPut(t, tooLong, "k")
	wantSummaryRefused(t, *tooLong)
	mustGet(t, c.Client("us-east"), "k")

	c.Heal()
	tooLong.ReadWait = client.MaxWait
	mustGet(t, tooLong, "k")
}

// A request without a bookmark gets a short one. Its node serves that in a partition, unless it
// restarts there.
func TestFirstBookmarkIsSummarized(t *testing.T) {
	t.Parallel()
	const never = 10 * 365 * 24 * time.Hour
	savesResolvedOnce := func(cfg *nodetest.Config) { cfg.Node.Node.Gossip.GCStep = never }
	c := nodetest.NewCluster(t, savesResolvedOnce)
	writer := sessionWith(c, mostOrigins)
	mustPut(t, writer, "k")

	var reader *client.Client
	if !harness.AwaitTrue(func() bool {
		reader = beginSession(t, c, "k")
		return len(reader.Session.Bookmark) <= shortenedBookmark
	}) {
		t.Fatalf("a healthy cluster responds with a bookmark of %d bytes, want at most %d", len(reader.Session.Bookmark), shortenedBookmark)
	}
	mustGet(t, writer, "k") // this request has a bookmark, so the node must not summarize it

	c.Isolate("us-east")
	mustGet(t, reader, "k")

	crashed := c.NodesOf("us-east")[0]
	if err := c.Inject(fault.Fault{Spec: fault.ProcCrash{}, On: []string{"us-east"}, For: time.Second}); err != nil {
		t.Fatal(err)
	}
	if !harness.AwaitTrue(func() bool {
		restarted := c.NodesOf("us-east")[0] != crashed
		_, err := c.Client("us-east").Get(t.Context(), bookmarkNamespace, "k")
		return restarted && err == nil
	}) {
		t.Fatal("us-east does not serve reads after its restart")
	}
	mustGet(t, writer, "k")
	wantSummaryRefused(t, *reader)
	mustGet(t, beginSession(t, c, "k"), "k")

	c.Heal()
	reader.ReadWait = client.MaxWait
	mustGet(t, reader, "k")
}

// The largest bookmark travels in both directions, beside the longest key and the most metadata.
func TestLargestBookmarkPasses(t *testing.T) {
	t.Parallel()
	build(t)
	c := nodetest.NewCluster(t)
	c.Isolate("eu-west") // so that even a client without a bookmark gets all of it
	api := c.Client("us-east").URL
	key := strings.Repeat("é", kv.MaxKey/len("é"))
	text := strings.Repeat("m", kv.MaxMetadata-len(`""`))
	metadata := client.Metadata(json.RawMessage(`"` + text + `"`))

	recorder, err := proxy.Start(proxy.Config{Nodes: []string{api}, Transport: http.DefaultTransport})
	if err != nil {
		t.Fatal(err)
	}
	defer recorder.Close()

	session := sessionWith(c, mostOrigins)
	mustPut(t, session, key, metadata)
	for name, url := range map[string]string{
		"node":    api,
		"console": c.URL(),
		"proxy":   recorder.URLs[0],
		"HAProxy": startHAProxy(t, api),
	} {
		t.Run(name, func(t *testing.T) {
			session.URL = url
			before := session.Session.Bookmark
			mustPut(t, session, key, metadata)
			mustGet(t, session, key)
			if got := session.Session.Bookmark; got == before || len(got) < longestBookmark*9/10 || len(got) > longestBookmark {
				t.Errorf("the bookmark has %d bytes, want a new one of nearly %d", len(got), longestBookmark)
			}
		})
	}

	modules := pinned.install(t)
	t.Run("Worker binding", func(t *testing.T) {
		worker, _ := startWorkers(t, modules, api, api)
		worker.want(t, "v", "get", key)
	})
	t.Run("Node.js", func(t *testing.T) {
		const script = `const [url, namespace] = process.argv.slice(1);
			fetch(url, {headers: {"X-KV-Namespace": namespace}}).then((r) => console.log(r.status, r.headers.get("Hearsay-Bookmark")))`
		out, err := exec.CommandContext(t.Context(), "node", "--eval", script, api+"/"+key, bookmarkNamespace).CombinedOutput()
		if err != nil || !strings.HasPrefix(string(out), "200 ") || len(out) < longestBookmark*9/10 {
			t.Errorf("fetch printed %d bytes (%v), want status 200 and the whole bookmark: %.500s", len(out), err, out)
		}
	})
}

// startHAProxy runs deploy/haproxy.cfg with the node at api in place of all servers, and returns
// the URL of a region.
func startHAProxy(t *testing.T, api string) (url string) {
	t.Helper()
	shipped, err := os.ReadFile("../../../deploy/haproxy.cfg")
	if err != nil {
		t.Fatal(err)
	}
	config := regexp.MustCompile(`bind :\d+`).ReplaceAllStringFunc(string(shipped), func(string) string {
		addr := harness.ReservedAddr(t)
		url = "http://" + addr
		return "bind " + addr
	})
	config = regexp.MustCompile(`[\w-]+:8701\b`).ReplaceAllString(config, strings.TrimPrefix(api, "http://")+" no-check")
	path := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command("haproxy", "-f", path)
	_, stdout := newPipe(t)
	cmd.Stdout = stdout
	start(t, cmd, stdout)
	ctx, cancel := context.WithTimeout(t.Context(), startTime)
	defer cancel()
	if err := harness.Await(ctx, func() error {
		_, _, err := client.New(url).List(ctx, bookmarkNamespace, "absent", "")
		return err
	}); err != nil {
		t.Fatalf("HAProxy does not serve: %v", err)
	}
	return url
}
