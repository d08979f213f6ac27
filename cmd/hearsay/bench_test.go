package main

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestBenchReportsPartialSuccess(t *testing.T) {
	for _, tt := range []struct {
		name        string
		node, level string // the headers of the responses
		putStatus   int
		interrupt   bool
		code        int
		want        string
	}{
		{"all succeed", "n", "region", http.StatusOK, false, exitOK, "put"},
		{"puts fall back", "n", "local", http.StatusOK, false, exitOK, "fell back to the level local"},
		{"only gets succeed", "n", "", http.StatusGatewayTimeout, false, exitFailed, "requests failed"},
		{"another server", "", "", http.StatusOK, false, exitFailed, "not from the client port of a node"},
		{"interrupted", "n", "region", http.StatusOK, true, exitInterrupted, "interrupted after"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Hearsay-Node", tt.node)
				w.Header().Set("Hearsay-Consistency", tt.level)
				if tt.interrupt {
					interrupt()
				}
				if r.Method == http.MethodPut {
					w.WriteHeader(tt.putStatus)
				}
			}))
			defer srv.Close()
			var stdout, stderr bytes.Buffer
			args := []string{"bench", "--api", srv.URL, "--namespace", "n", "--rate", "60", "--for", "1s", "--puts", "0.5"}
			code := run(ctx, args, nil, &stdout, &stderr)
			if out := stdout.String() + stderr.String(); code != tt.code || !strings.Contains(out, tt.want) {
				t.Errorf("exit code %d with\n%swant %d with %q", code, out, tt.code, tt.want)
			}
		})
	}
}
