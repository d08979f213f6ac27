package worker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/store"
)

func TestDevArgs(t *testing.T) {
	const plugin = `"devDependencies": {"@cloudflare/vite-plugin": "1"}`
	for _, c := range []struct{ file, text, want string }{
		{"wrangler.toml", `main = "index.js"`, "wrangler dev"},
		{"wrangler.toml", `pages_build_output_dir = "public"`, "wrangler pages dev"},
		{"wrangler.jsonc", `{ // "pages_build_output_dir": "public"`, "wrangler dev"},
		{"package.json", `{"scripts": {"dev": "wrangler dev src/index.ts"}}`, "npm run dev"},
		{"package.json", `{"scripts": {"dev": "tsc --watch", "start": "npx wrangler pages dev ./"}}`, "npm run start"},
		{"package.json", `{"scripts": {"dev": "wrangler dev --remote"}}`, "wrangler dev"},
		{"package.json", `{"scripts": {"dev": "hearsay worker dev -- wrangler dev"}}`, "wrangler dev"},
		{"package.json", `{"scripts": {"dev": "vite"}}`, "wrangler dev"},
		{"package.json", `{"scripts": {"dev": "react-router dev"}, ` + plugin + `}`, "npm run dev"},
		{"package.json", `{"scripts": {"dev": "nuxt dev"}, "dependencies": {"nuxt": "4"}}`, "npm run dev"},
		{"package.json", `{` + plugin + `}`, "vite dev"},
		{"package.json", `broken`, "wrangler dev"},
	} {
		t.Chdir(t.TempDir())
		if err := os.WriteFile(c.file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(DevArgs(), " "); got != c.want {
			t.Errorf("%s with %s gives %q, want %q", c.file, c.text, got, c.want)
		}
	}
}

func TestWranglerWithoutNodeSaysWhatToInstall(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", t.TempDir())
	_, err := NewServerCommand(t.Context(), []string{"wrangler", "dev"}, func(text string) { t.Errorf("it says %q", text) })
	if want := "needs Node.js; install version 26"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("NewServerCommand = %v, want %q", err, want)
	}
}

func TestServerFindsItsURL(t *testing.T) {
	for output, want := range map[string]string{
		"[wrangler:info] Ready on http://localhost:8787":                                "http://localhost:8787",
		"  ➜  Local:   https://localhost:5173/":                                         "https://localhost:5173",
		"http://[::1]:3000":                                                             "http://[::1]:3000",
		"Local: http://localhost:5173\nReady on http://127.0.0.1:8787":                  "http://127.0.0.1:8787",
		"Ready on http://127.0.0.1:8787\nLocal: http://localhost:5173":                  "http://127.0.0.1:8787",
		`env.SERVER ("http://localhost:3000")   Environment Variable   local`:           "<nil>",
		"Debugger listening on http://127.0.0.1:9229\nsee https://example.com:443/docs": "<nil>",
	} {
		s := &Server{found: make(chan struct{})}
		for line := range strings.SplitSeq(output, "\n") {
			s.scan(line)
		}
		if got := fmt.Sprint(s.url.Load()); got != want {
			t.Errorf("%q gives %s, want %s", output, got, want)
		}
	}
}

func TestFrontAddsOnlyItsRegion(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Host, " ", r.RequestURI, " ", r.Header.Get(headerRegion), " ", r.Header["X-Forwarded-For"])
	}))
	defer server.Close()
	upstream := func(context.Context) (*url.URL, error) { return url.Parse(server.URL) }
	for named, want := range map[string]string{"": "eu-west", "sa-east": "sa-east"} {
		r := httptest.NewRequest(http.MethodGet, "http://front:8801//a/../b%2F?x=;", nil)
		w := httptest.NewRecorder()
		r.Header.Set(headerRegion, named)
		newFront("eu-west", nil, upstream, nil).ServeHTTP(w, r)
		if want := "front:8801 //a/../b%2F?x=; " + want + " []"; w.Body.String() != want {
			t.Errorf("got %q, want %q", w.Body, want)
		}
	}
}

func TestQuoteShowsWhereValuesDiffer(t *testing.T) {
	long := strings.Repeat("é", 100)
	for _, c := range []struct{ value, other, want string }{
		{"short", "shorter", `"short"`},
		{`{"a":1}`, "", "`{\"a\":1}`"},
		{long + "admin" + long, long + "guest" + long, `"…éééééééé` + `admin` + `éééééééééééééé…"`},
		{long, long + "!", `"…éééééééé"`},
		{"\xff\xfe", "", "2 bytes (CRC 88f83096)"},
	} {
		if got := quote(&store.Entry{Value: []byte(c.value)}, &store.Entry{Value: []byte(c.other)}); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestTicketsForgetTheOldest(t *testing.T) {
	tickets := newTickets("t")
	for i := range maxTickets + 1 {
		tickets.announce(&announcement{Ticket: fmt.Sprint("t", i), Key: "key"})
	}
	if a, err := tickets.await(t.Context(), "t1"); err != nil || a.Key != "key" {
		t.Errorf("the oldest ticket within the bound gives %v, %v; want its announcement", a, err)
	}
	tickets.close()
	if a, err := tickets.await(t.Context(), "t0"); err == nil {
		t.Errorf("the ticket beyond the bound gives %v, want an error", a)
	}
}

// callOf returns a call of the request with the given number.
func callOf(op Op, request int) *Call {
	return &Call{Op: op, Keys: []string{"key"}, Request: &Request{ID: fmt.Sprint(request), Label: fmt.Sprint("request ", request)}}
}

// nthEntry returns the entry of the nth write, counted from 0.
func nthEntry(n int) *store.Entry {
	return &store.Entry{Value: fmt.Append(nil, "v", n), Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(n + 1)}}}
}

func TestHistoryForgetsTheOldestWriter(t *testing.T) {
	h := newHistory(func(a Anomaly) { t.Errorf("a blind write is reported: %v", a) })
	for i := range maxWriters + 1 {
		h.write(callOf(Put, 1), nil, nthEntry(i))
	}
	if got := h.describeWriter(callOf(Get, 2), nthEntry(0)); got != "another client" {
		t.Errorf("the writer of the oldest version is %q, want it forgotten", got)
	}
	if got := h.describeWriter(callOf(Get, 2), nthEntry(1)); got != "request 1" {
		t.Errorf("the writer of the oldest version within the bound is %q, want request 1", got)
	}
}

func TestHistoryForgetsTheOldestRequest(t *testing.T) {
	var reported []string
	h := newHistory(func(a Anomaly) { reported = append(reported, a.Request) })
	for i := range maxRequests + 1 {
		h.read(callOf(Get, i), []Read{{Key: "key"}}, false)
	}
	// Both requests replace a version that they have not seen, but the read of request 0 is
	// forgotten.
	h.write(callOf(Put, 1), nthEntry(1), nthEntry(2))
	h.write(callOf(Put, 0), nthEntry(2), nthEntry(3))
	if want := []string{"request 1"}; !slices.Equal(reported, want) {
		t.Errorf("got lost updates of %q, want %q", reported, want)
	}
}

func TestRandomFaultsFollowTheirSeed(t *testing.T) {
	draw := func(op Op, seed uint64) (faults []fault.Spec) {
		next := RandomFaults(0.5, seed)
		for range 100 {
			faults = append(faults, next(&Call{Op: op}))
		}
		return faults
	}
	writes := draw(Put, 1)
	if !slices.Equal(writes, draw(Put, 1)) {
		t.Error("the same seed gives other faults")
	}
	if slices.Equal(writes, draw(Put, 2)) {
		t.Error("another seed gives the same faults")
	}
	kinds := map[fault.Spec]bool{}
	for _, f := range writes {
		kinds[f] = true
	}
	if len(kinds) != 4 {
		t.Errorf("writes get %#v, want each of the three faults, and nil", kinds)
	}
	if slices.ContainsFunc(draw(Get, 1), fault.Is[fault.ClientLostResponse]) {
		t.Error("a read gets client.lost_response")
	}
}
