package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/node/client"
)

// fakeAdmin serves the status of a node n3 that knows no cluster, and handles other requests with
// command.
func fakeAdmin(t *testing.T, command http.HandlerFunc) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+client.StatusPath, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id": "3", "name": "n3"}`) })
	mux.HandleFunc("POST /", command)
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

func TestDrainFailsWithoutConfirmation(t *testing.T) {
	for name, drain := range map[string]http.HandlerFunc{
		"the node dies":     func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"it has only begun": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") },
		"a proxy responds":  func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) },
	} {
		t.Run(name, func(t *testing.T) {
			r := hearsay(t, "cluster", "drain", "n3", "--admin", fakeAdmin(t, drain))
			if r.code == exitOK {
				t.Error("the drain succeeds")
			}
			if r.stdout != "" {
				t.Errorf("the drain prints the result %q", r.stdout)
			}
			checkContains(t, r.stderr, "Keep its data directory")
		})
	}
}

func TestDrainRefusesAmbiguousName(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"id": "1", "name": "n", "freshness": {"members": [{"id": "1", "name": "n"}, {"id": "2", "name": "n"}]}}`)
	}))
	defer s.Close()
	r := hearsay(t, "cluster", "drain", "n", "--admin", s.URL+","+s.URL)
	if !r.exited(exitUsage, "2 members have the name") {
		t.Errorf("drain = %+v, want a refusal", r)
	}
}

// The node that got the request has restarted on an empty directory, so it lists no members.
func TestForgetNeedsLaterEpoch(t *testing.T) {
	admin := fakeAdmin(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"ids": ["2"], "epoch": 4}`) })
	r := hearsay(t, "cluster", "forget", "n2", "--wait", "1ms", "--admin", admin)
	if r.code == exitOK || !strings.Contains(r.stderr, "not confirmed") {
		t.Errorf("forget = %+v, want a failure", r)
	}
}
