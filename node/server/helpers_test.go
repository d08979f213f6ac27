package server_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/server"
	"hearsay/store"
)

const patience = server.Patience

var await = server.Await

// deadAddress is a seed at which nothing listens.
const deadAddress = "127.0.0.1:1"

const namespacesPath = "/client/v4/accounts/a/storage/kv/namespaces"

// config returns the config of a node on dir, which creates a cluster if it has no seeds.
func config(dir string, seeds ...string) server.Config {
	cfg := server.DefaultConfig()
	cfg.Dir = dir
	cfg.Cluster = "test"
	cfg.Region = "here"
	cfg.Transport.Seeds = seeds
	cfg.Node.Bootstrap = len(seeds) == 0
	cfg.Transport.ReconnectInterval = time.Second
	return cfg
}

func namedConfig(t *testing.T, name string, seeds ...string) server.Config {
	t.Helper()
	cfg := config(t.TempDir(), seeds...)
	cfg.Name = name
	return cfg
}

// open runs a node until the test ends.
func open(t testing.TB, cfg server.Config) *server.Server {
	t.Helper()
	s, err := server.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// serve runs s.Serve in the background. The function stop ends it, and checks that it returns nil.
// The end of the test does the same.
func serve(t testing.TB, s *server.Server) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error)
	go func() { served <- s.Serve(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-served; err != nil {
			t.Errorf("Serve = %v, want nil", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

func key(name string) store.Key { return store.Key{Namespace: "ns", Name: name} }

func awaitReady(t testing.TB, s *server.Server) {
	t.Helper()
	await(t, s.Identity().Name+" to be ready", func() bool { return s.Ready() == nil })
}

func write(t *testing.T, s *server.Server, name, value string) {
	t.Helper()
	awaitReady(t, s)
	replies, err := s.Write(t.Context(), []node.Write{{Key: key(name), Value: []byte(value)}})
	if err != nil || len(replies) != 1 {
		t.Fatalf("write %s: %d replies, %v, want 1", name, len(replies), err)
	}
}

// read returns the value of name on s, or the text of the error.
func read(s *server.Server, name string) string {
	v := s.View()
	defer v.Close()
	e, err := v.Get("ns", name)
	if err != nil {
		return err.Error()
	}
	return string(e.Value)
}

func awaitValue(t *testing.T, s *server.Server, name, want string) {
	t.Helper()
	await(t, fmt.Sprintf("%s=%s at %s", name, want, s.Identity().Name), func() bool { return read(s, name) == want })
}

// serveDirectly passes a request such as "GET /" to the handler of the port that has its path.
// header is empty, or a line such as "Accept: text/plain".
func serveDirectly(s *server.Server, w http.ResponseWriter, request string, body io.Reader, header string) {
	method, path, _ := strings.Cut(request, " ")
	r := httptest.NewRequest(method, "http://localhost"+path, body)
	if name, value, ok := strings.Cut(header, ": "); ok {
		r.Header.Set(name, value)
	}
	switch {
	case strings.HasPrefix(path, "/admin/"), strings.HasPrefix(path, "/debug/"):
		s.AdminHandler().ServeHTTP(w, r)
	case path == "/metrics", strings.HasPrefix(path, "/readyz"):
		s.MonitorHandler().ServeHTTP(w, r)
	default:
		s.ClientHandler().ServeHTTP(w, r)
	}
}

// getPath returns the status code and the body of the response to a GET, such as "200 ok".
func getPath(s *server.Server, path string) string {
	w := httptest.NewRecorder()
	serveDirectly(s, w, "GET "+path, nil, "")
	return fmt.Sprintf("%d %s", w.Code, w.Body)
}

func awaitPath(t *testing.T, s *server.Server, path string, code int, text string) {
	t.Helper()
	var got string
	defer func() {
		if t.Failed() {
			t.Logf("the last response was %s", got)
		}
	}()
	await(t, fmt.Sprintf("%d with %q at %s", code, text, path), func() bool {
		got = getPath(s, path)
		return strings.HasPrefix(got, fmt.Sprint(code)) && strings.Contains(got, text)
	})
}

// noError takes the results of a call, and returns a function that returns the value or fails the
// test.
func noError[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}
