package server_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestAccessLog(t *testing.T) {
	const maxLoggedPath = 2 << 10
	for _, on := range []bool{false, true} {
		core, logs := observer.New(zap.InfoLevel)
		cfg := config(t.TempDir())
		cfg.Log = zap.New(core)
		cfg.AccessLog = on
		cfg.CreateNamespaces = true
		cfg.TokensFile = filepath.Join(t.TempDir(), "tokens.json")
		hash := sha256.Sum256([]byte("the-secret"))
		tokens := fmt.Sprintf(`{"tokens": [{"name": "shop", "sha256": "%x", "scopes": ["read", "write"]}]}`, hash)
		if err := os.WriteFile(cfg.TokensFile, []byte(tokens), 0o600); err != nil {
			t.Fatal(err)
		}
		s := open(t, cfg)
		request := func(method, path, secret string) {
			r := httptest.NewRequest(method, "http://localhost"+path, strings.NewReader("the-value"))
			r.Header.Set("X-KV-Namespace", "carts")
			r.Header.Set("Authorization", "Bearer "+secret)
			s.ClientHandler().ServeHTTP(httptest.NewRecorder(), r)
		}
		request(http.MethodPut, "/a%0Ab?urlencoded=true", "the-secret")
		request(http.MethodGet, "/"+strings.Repeat("x", 10_000), "a-guess")

		var got, want string
		for _, line := range logs.FilterMessage("request").All() {
			f := line.ContextMap()
			got += fmt.Sprintln(line.LoggerName, f["remote"], f["token"], f["method"], f["namespace"], f["path"], f["status"])
		}
		if on {
			want = "access 192.0.2.1:1234 shop PUT carts /a%0Ab 200\n" +
				"access 192.0.2.1:1234  GET carts /" + strings.Repeat("x", maxLoggedPath-len("/")) + " 401\n"
		}
		if got != want {
			t.Errorf("with AccessLog %v, the log has\n%s\nwant\n%s", on, got, want)
		}
	}
}

func TestPprof(t *testing.T) {
	s := open(t, config(t.TempDir()))
	for path, want := range map[string]string{
		"/debug/pprof/":                   "goroutine",
		"/debug/pprof/goroutine?debug=1":  "server_test.TestPprof",
		"/debug/pprof/trace?seconds=0.01": " trace",
	} {
		w := httptest.NewRecorder()
		s.AdminHandler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil))
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) {
			t.Errorf("GET %s = %d %.200q, want 200 with %q", path, w.Code, w.Body, want)
		}
	}
}
