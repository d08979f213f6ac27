package api_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hearsay/node/server/api"
)

func TestClientPort(t *testing.T) {
	respondWith := func(name string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) })
	}
	h := api.ClientPort(respondWith("rest"), respondWith("binding"))
	tests := []struct{ path, namespace, want string }{
		{"/client/v4/accounts/a/storage/kv/namespaces/i/values/a//../b", "", "rest"},
		{"/mf/n", "", "binding"},
		{"/k", "n", "binding"},
		{"/client/v4/k", "n", "binding"},
		{"/k", "", "No namespace: name one in the header X-KV-Namespace, or use the REST API below /client/v4/\n"},
	}
	for _, tt := range tests {
		r := httptest.NewRequest("GET", tt.path, nil)
		if tt.namespace != "" {
			r.Header.Set(api.HeaderNamespace, tt.namespace)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Body.String(); got != tt.want {
			t.Errorf("%s in namespace %q goes to %q, want %q", tt.path, tt.namespace, got, tt.want)
		}
	}
}

// TestClientPortRefusesEndlessBodies announces a body of 1 TB and sends one byte of it.
func TestClientPortRefusesEndlessBodies(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	srv := httptest.NewServer(api.ClientPort(handler, handler))
	defer srv.Close()
	for _, path := range []string{"/client/v4/accounts/a/storage/kv/namespaces/i/values/k", "/mf/n"} {
		conn, err := net.Dial("tcp", srv.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(5 * time.Second))
		fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000000000\r\n\r\nv", path)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("PUT %s of 1 TB: %v, want a response at once", path, err)
		}
		body, err := io.ReadAll(resp.Body)
		const want = `{"code":10012,"message":"A body of 1000000000000 bytes is too long. A value may have at most 26214400 bytes."}`
		if resp.StatusCode != 413 || !strings.Contains(string(body), want) {
			t.Errorf("PUT %s of 1 TB = %s %s, %v, want 413 and %s", path, resp.Status, body, err, want)
		}
	}
}
