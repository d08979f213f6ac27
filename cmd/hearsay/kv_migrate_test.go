package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/testsupport/testenv"
)

func TestExportIgnoresProfile(t *testing.T) {
	nodes := startDev(t, 2, 1).Nodes()
	t.Chdir(t.TempDir())
	at := func(node int, args string) string {
		return must(t, append(strings.Fields(args), "--api", nodes[node].APIAddr())...)
	}
	at(0, "kv namespace create notes")
	at(0, "kv namespace profile notes --set workers-kv --bookmark-file seen")
	wait := " -n notes --bookmark-file seen --wait " + harness.Patience.String()
	// The read of the first key shows that node 1 has the profile, which then hides the second key
	// from listings.
	at(0, "kv key put first v -n notes --bookmark-file seen")
	at(1, "kv key get first"+wait)
	at(0, "kv key put hidden v -n notes --bookmark-file seen")
	at(1, "kv key get hidden"+wait)
	at(1, "kv export dump")
	if got, err := os.ReadFile("dump/notes.json"); !strings.Contains(string(got), "hidden") {
		t.Errorf("the export is %s, %v; want the key that the profile hides", got, err)
	}
}

func TestCopyToCloudflareAndBack(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	other := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: startDev(t, 1, 1).Nodes()[0].APIAddr()})
	var refused atomic.Bool // the first write is refused, so that the export has to be resumed
	cloudflare := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if r.Method == http.MethodPut && refused.CompareAndSwap(false, true) {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		other.ServeHTTP(w, r)
	}))
	defer cloudflare.Close()
	t.Setenv("CLOUDFLARE_API_BASE_URL", cloudflare.URL+"/client/v4")
	t.Setenv("CLOUDFLARE_API_TOKEN", "secret")
	t.Chdir(t.TempDir())
	must(t, "kv", "namespace", "create", "notes")
	must(t, "kv", "key", "put", "k", "hello", "-n", "notes")

	for _, step := range []struct {
		args string
		code int
		want string
	}{
		{"export cloudflare:", exitUsage, "ACCOUNT_ID"},
		{"export cloudflare:a", exitFailed, "nothing was done"},
		{"import cloudflare:a", exitNotFound, "no namespaces"},
		{"export cloudflare:a --force", exitFailed, "--resume notes/\n"},
		{"export cloudflare:a --force --resume notes/", exitOK, "copied 1 key of notes"},
		{"import cloudflare:a -n back", exitNotFound, `only ["notes"]`},
		{"import cloudflare:a --as back -o json", exitOK, `{"namespaces":["back"],"keys":1,"expired":0}`},
		{"key get k -n back", exitOK, "hello"},
		{"export -", exitUsage, "new directory"},
		{"export dump --as one", exitUsage, "--as needs one namespace"},
		{"export dump/", exitOK, "copied 2 keys of back, notes"},
		{"export dump", exitFailed, "does not exist yet"},
		{"import dump --api 127.0.0.1:1", exitNoResponse, "Check that the node is running"},
	} {
		r := hearsay(t, strings.Fields("kv "+step.args)...)
		if r.code != step.code || !strings.Contains(r.stdout+r.stderr, step.want) {
			t.Fatalf("%s: got %+v, want exit code %d and %q", step.args, r, step.code, step.want)
		}
	}
}

func TestCopyOntoItselfIsRefused(t *testing.T) {
	node := "http://" + startDev(t, 1, 1).Nodes()[0].APIAddr()
	t.Setenv("HEARSAY_API", node)
	t.Setenv("CLOUDFLARE_API_BASE_URL", node+"/client/v4/")
	t.Setenv("CLOUDFLARE_API_TOKEN", "x")
	must(t, "kv", "namespace", "create", "notes")
	for _, args := range []string{"import cloudflare:a", "export cloudflare:a --force", "import cloudflare:a --as notes"} {
		if r := hearsay(t, strings.Fields("kv "+args)...); !r.exited(exitUsage, "unset CLOUDFLARE_API_BASE_URL") {
			t.Errorf("%s: got %+v, want a refusal", args, r)
		}
	}
	must(t, "kv", "import", "cloudflare:a", "--as", "copy")
}

func TestExportFromANodeThatIsCutOffFails(t *testing.T) {
	testenv.LongOnly(t, "waits for a node that cannot catch up")
	c := startDev(t, 2, 1)
	t.Chdir(t.TempDir())
	writer, reader := c.Nodes()[0], c.Nodes()[1]
	must(t, "kv", "namespace", "create", "notes", "--write", "all", "--api", writer.APIAddr())
	must(t, "kv", "key", "put", "first", "v", "-n", "notes", "--write", "all", "--api", writer.APIAddr())
	c.Isolate(reader.Identity().Name)
	must(t, "kv", "key", "put", "second", "v", "-n", "notes", "--api", writer.APIAddr())
	if r := hearsay(t, "kv", "export", "dump", "--api", reader.APIAddr()); !r.exited(exitFailed, "the export may lack writes") {
		t.Errorf("got %+v, want a failure", r)
	}
	checkContains(t, readFile(t, "dump/notes.json"), "first")
}

// The node is behind and fails during the first command, and has recovered for the second.
func TestResumedExportRemembersItsGaps(t *testing.T) {
	var recovered atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !recovered.Load() {
			w.Header().Set("Hearsay-Staleness", "unknown")
		}
		switch {
		case !strings.HasSuffix(r.URL.Path, "/keys"):
			fmt.Fprint(w, `{"success": true, "result": [{"id": "1", "title": "notes"}]}`)
		case recovered.Load():
			fmt.Fprint(w, `{"success": true, "result": []}`)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer node.Close()
	t.Setenv("HEARSAY_API", node.URL)
	t.Chdir(t.TempDir())
	r := hearsay(t, "kv", "export", "dump")
	checkContains(t, r.stderr, "the export may lack writes of any age")
	_, position, _ := strings.Cut(r.stderr, "--resume ")
	position, _, _ = strings.Cut(position, "\n")
	recovered.Store(true)
	if r := hearsay(t, "kv", "export", "dump", "--resume", position); !r.exited(exitFailed, "export again without --resume") {
		t.Errorf("resumed at %s: got %+v, want a failure", position, r)
	}
	checkContains(t, readFile(t, "dump/notes.json"), "[")
}

func TestOnlyACurrentNodeSaysThatANamespaceDoesNotExist(t *testing.T) {
	for staleness, want := range map[string]struct {
		code    int
		message string
	}{
		"0":       {exitNotFound, `no namespace "fresh"`},
		"unknown": {exitFailed, "cannot confirm that it has every earlier write"},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Hearsay-Staleness", staleness)
			fmt.Fprint(w, `{"success": true, "result": [{"id": "1", "title": "notes"}]}`)
		}))
		defer node.Close()
		r := hearsay(t, "kv", "export", t.TempDir()+"/dump", "-n", "fresh", "--api", node.URL)
		if !r.exited(want.code, want.message) {
			t.Errorf("with the staleness %s: got %+v, want %+v", staleness, r, want)
		}
		checkLacks(t, r.stderr, "--as")
	}
}

func TestInterruptedCopyExitsWith130(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, args := range []string{"export dump", "import - --as notes"} {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, "/namespaces") {
				interrupt()
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			fmt.Fprint(w, `{"success": true, "result": [{"id": "1", "title": "notes"}]}`)
		}))
		defer node.Close()
		var out strings.Builder
		code := run(ctx, strings.Fields("kv "+args+" --api "+node.URL), strings.NewReader(`{"k": "v"}`), &out, &out)
		if code != exitInterrupted || !strings.Contains(out.String(), "--resume notes/") {
			t.Errorf("%s: exit code %d, want 130 and a position:\n%s", args, code, &out)
		}
	}
}

func TestAcceptedExpirationsSurviveEveryCommand(t *testing.T) {
	c := startDev(t, 1, 1)
	t.Setenv("HEARSAY_API", c.Nodes()[0].APIAddr())
	t.Setenv("HEARSAY_ADMIN", c.URL())
	t.Chdir(t.TempDir())
	must(t, "kv", "namespace", "create", "notes")
	const lastSecond = "253402300799" // of the year 9999, which is the latest expiration
	for key, tt := range map[string]struct {
		flag     string
		accepted bool
	}{
		"int32":        {flag: "--ttl=2147483647", accepted: true},
		"last":         {flag: "--expiration=" + lastSecond, accepted: true},
		"milliseconds": {flag: "--expiration=1900000000000"},
		"nines":        {flag: "--ttl=999999999999999"},
	} {
		r := hearsay(t, "kv", "key", "put", key, "v", "-n", "notes", tt.flag)
		if accepted := r.code == exitOK; accepted != tt.accepted {
			t.Errorf("put with %s: %+v, want accepted = %v", tt.flag, r, tt.accepted)
		} else if accepted {
			must(t, "kv", "why", key, "-n", "notes")
		}
	}
	must(t, "kv", "export", "dump")
	must(t, "kv", "import", "dump/notes.json", "--as", "copy")
	must(t, "cluster", "backup", "backup")
	must(t, "cluster", "restore", "backup", "--namespace", "notes", "--as", "restored")
	want := must(t, "kv", "key", "list", "-n", "notes")
	for _, namespace := range []string{"copy", "restored"} {
		if got := must(t, "kv", "key", "list", "-n", namespace); got != want || !strings.Contains(got, lastSecond) {
			t.Errorf("the keys of %s are\n%s\nwant\n%s", namespace, got, want)
		}
	}
}
