package server_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/node/kv/profile"
	"hearsay/node/server"
	"hearsay/store"
)

// callREST sends a request below …/storage/kv, and checks the status and the Hearsay-Profile of the
// response. A write waits for all nodes.
func callREST(t *testing.T, s *server.Server, wantStatus int, wantProfile, method, path, body string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(method, "http://localhost/client/v4/accounts/a/storage/kv"+path, strings.NewReader(body))
	r.Header.Set("Hearsay-Write", "all")
	r.Header.Set("Hearsay-Wait", "60")
	w := httptest.NewRecorder()
	s.ClientHandler().ServeHTTP(w, r)
	if got := w.Header().Get("Hearsay-Profile"); w.Code != wantStatus || got != wantProfile {
		t.Fatalf("%s %s: %d under %q, %s; want %d under %s", method, path, w.Code, got, w.Body, wantStatus, wantProfile)
	}
	return w
}

func createNamespace(t *testing.T, s *server.Server, wantProfile string) (path string) {
	t.Helper()
	var created struct{ Result struct{ ID string } }
	w := callREST(t, s, 200, wantProfile, "POST", "/namespaces", `{"title":"t"}`)
	if err := json.NewDecoder(w.Body).Decode(&created); err != nil {
		t.Fatal(err)
	}
	return "/namespaces/" + created.Result.ID
}

func TestProfileHidesWriteOfAnotherRegion(t *testing.T) {
	here := open(t, config(t.TempDir()))
	cfg := config(t.TempDir(), here.PeerAddr())
	cfg.Region = "there"
	cfg.Node.PropagationBound = time.Hour
	there := open(t, cfg)
	awaitReady(t, there)
	awaitReady(t, here)

	ns := createNamespace(t, here, "fast")
	old := callREST(t, here, 200, "fast", "PUT", ns+"/values/k", "old").Header().Get("Hearsay-Version")
	callREST(t, there, 200, "fast", "GET", ns+"/values/k", "")
	callREST(t, here, 200, "adversarial", "PUT", ns+"/profile", `{"profile":"adversarial"}`)
	deleted := callREST(t, here, 200, "adversarial", "DELETE", ns+"/values/k", "").Header().Get("Hearsay-Version")
	callREST(t, here, 404, "adversarial", "GET", ns+"/values/k", "")
	got := callREST(t, there, 200, "adversarial", "GET", ns+"/values/k", "")
	want := url.Values{"key": {"k"}, "shown": {old}, "held": {deleted}}.Encode()
	if got.Body.String() != "old" {
		t.Errorf("the other region reads %q, want old", got.Body)
	}
	if hidden := got.Header().Get("Hearsay-Hidden"); hidden != want {
		t.Errorf("Hearsay-Hidden is %q, want %q", hidden, want)
	}

	callREST(t, there, 200, "adversarial", "PUT", ns+"/values/k", "old, changed")
	v := there.View()
	defer v.Close()
	if lost := v.ReadView.Conflicts; len(lost) != 1 || lost[0].Loser.String() != deleted {
		t.Errorf("conflicts are %v, want the hidden delete", lost)
	}
}

func TestListLagsInTheOnlyRegion(t *testing.T) {
	start := func(seeds ...string) *server.Server {
		cfg := config(t.TempDir(), seeds...)
		cfg.Profile.Default = profile.Adversarial
		cfg.Node.PropagationBound = time.Hour
		srv := open(t, cfg)
		awaitReady(t, srv)
		return srv
	}
	first := start()
	ns := createNamespace(t, first, "adversarial")
	wantLag := func(s *server.Server, key string) {
		t.Helper()
		callREST(t, s, 200, "adversarial", "GET", ns+"/values/"+key, "")
		got := callREST(t, s, 200, "adversarial", "GET", ns+"/keys?prefix="+key, "")
		if !strings.Contains(got.Body.String(), `"result":[]`) {
			t.Errorf("%s lists %s, want no key", s.Identity().Name, got.Body)
		}
		if consistency := got.Header().Get("Hearsay-Consistency"); consistency != "stale" {
			t.Errorf("%s lists with the consistency %q, want stale", s.Identity().Name, consistency)
		}
	}
	callREST(t, first, 200, "adversarial", "PUT", ns+"/values/alone", "v")
	wantLag(first, "alone")

	second := start(first.PeerAddr())
	await(t, "the namespace to reach the second node", func() bool {
		v := second.View()
		defer v.Close()
		return v.CheckNamespace(strings.TrimPrefix(ns, "/namespaces/")) == nil
	})
	callREST(t, second, 200, "adversarial", "PUT", ns+"/values/joined", "v")
	wantLag(second, "joined")
	wantLag(first, "joined")
}

func TestProfileSettings(t *testing.T) {
	cfg := config(t.TempDir())
	s := open(t, cfg)
	awaitReady(t, s)
	ns := createNamespace(t, s, "fast")
	callREST(t, s, 400, "fast", "PUT", ns+"/profile", `{"profile":"slow"}`)
	callREST(t, s, 404, "fast", "PUT", "/namespaces/cluster/profile", `{"profile":"adversarial"}`)
	callREST(t, s, 200, "workers-kv", "PUT", "/profile", `{"profile":"workers-kv"}`)
	callREST(t, s, 200, "workers-kv", "PUT", ns+"/bulk", `[{"key":"k","value":"1"},{"key":"k","value":"2"}]`)
	callREST(t, s, 200, "fast", "PUT", ns+"/profile", `{"profile":"fast"}`)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	// Settings survive a restart. A namespace falls back to the cluster's setting, and that to the
	// node's default.
	cfg.Profile.Default = profile.Adversarial
	s = open(t, cfg)
	awaitReady(t, s)
	callREST(t, s, 200, "fast", "GET", ns+"/profile", "")
	callREST(t, s, 200, "workers-kv", "DELETE", ns+"/profile", "")
	callREST(t, s, 200, "adversarial", "DELETE", "/profile", "")

	// A deleted namespace loses its setting.
	callREST(t, s, 200, "fast", "PUT", ns+"/profile", `{"profile":"fast"}`)
	callREST(t, s, 200, "fast", "DELETE", ns, "")
	callREST(t, s, 404, "adversarial", "GET", ns+"/profile", "")
}

func TestProfileEvictionsAreLoggedAndCounted(t *testing.T) {
	core, logs := observer.New(zap.ErrorLevel)
	cfg := config(t.TempDir())
	cfg.Log = zap.New(core)
	s := open(t, cfg)
	awaitReady(t, s)
	ns := createNamespace(t, s, "fast")
	const keys = profile.MaxBytes / store.MaxInline // with their overhead, these exceed the limit
	var pairs []string
	for i := range keys {
		pairs = append(pairs, fmt.Sprintf(`{"key":"%d","value":"%s"}`, i, strings.Repeat("x", store.MaxInline)))
	}
	callREST(t, s, 200, "fast", "PUT", ns+"/bulk", "["+strings.Join(pairs, ",")+"]")
	callREST(t, s, 200, "workers-kv", "PUT", ns+"/profile", `{"profile":"workers-kv"}`)
	for i := range keys {
		r := httptest.NewRequest("GET", fmt.Sprintf("http://localhost/%d?cache_ttl=86400", i), nil)
		r.Header.Set("X-KV-Namespace", "t")
		s.ClientHandler().ServeHTTP(httptest.NewRecorder(), r)
	}
	n := s.Profiles().Evictions()
	if n == 0 {
		t.Error("nothing was evicted")
	}
	if want := fmt.Sprintf("\nhearsay_profile_evictions_total %d\n", n); !strings.Contains(getPath(s, "/metrics"), want) {
		t.Errorf("the metrics lack %q", want)
	}
	if logs.FilterMessageSnippet("cache of old values is full").Len() == 0 {
		t.Errorf("the log has %v, want a line about the evictions", logs.All())
	}
}
