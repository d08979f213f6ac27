package monitor_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"hearsay/node/server/monitor"
)

// node is a Source with canned results.
type node struct {
	alive, ready, readOnly error
	problems               []string
}

func (n node) Alive() error              { return n.alive }
func (n node) ReadyForReads() error      { return n.ready }
func (n node) Ready() error              { return errors.Join(n.ready, n.readOnly) }
func (n node) NetworkProblems() []string { return n.problems }
func (n node) ScrapeBytes() int64        { return 0 }

func get(h http.Handler, path string) (status int, text string) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w.Code, w.Body.String()
}

func TestResponses(t *testing.T) {
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(prometheus.NewCounter(prometheus.CounterOpts{Name: "hearsay_test_total"}))
	tests := []struct {
		name       string
		node       node
		path       string
		wantStatus int
		wantText   string
	}{
		{"alive", node{}, "/healthz", http.StatusOK, `"alive": true`},
		{"stopped", node{alive: errors.New("disk full")}, "/healthz", http.StatusServiceUnavailable, "disk full"},
		{"ready", node{}, "/readyz", http.StatusOK, `"ready": true`},
		{"not ready", node{ready: errors.New("no seed reached")}, "/readyz", http.StatusServiceUnavailable, "no seed reached"},
		{"ready, but isolated", node{problems: []string{"reaches no member"}}, "/readyz", http.StatusOK, "reaches no member"},
		{"read-only", node{readOnly: errors.New("disk full")}, "/readyz", http.StatusOK, `"read_only": "disk full"`},
		{"not writable", node{readOnly: errors.New("disk full")}, "/readyz?write", http.StatusServiceUnavailable, "disk full"},
		{"writable", node{}, "/readyz?write", http.StatusOK, `"ready": true`},
		{"not ready but alive", node{ready: errors.New("no seed reached")}, "/healthz", http.StatusOK, `"alive": true`},
		{"metrics", node{}, "/metrics", http.StatusOK, "hearsay_test_total 0"},
		{"an unknown path", node{}, "/", http.StatusNotFound, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			status, text := get(monitor.New(tt.node, monitor.Options{Metrics: metrics}), tt.path)
			if status != tt.wantStatus || !strings.Contains(text, tt.wantText) {
				t.Errorf("GET %s = %d %q, want %d with %q", tt.path, status, text, tt.wantStatus, tt.wantText)
			}
		})
	}
}

func TestUnfinishedBodyDoesNotKeepItsConnection(t *testing.T) {
	port := httptest.NewServer(monitor.IgnoreBodies(monitor.New(node{}, monitor.Options{})))
	defer port.Close()
	conn, err := net.Dial("tcp", port.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	fmt.Fprint(conn, "GET /healthz HTTP/1.1\r\nHost: node\r\nContent-Length: 1000\r\n\r\n")
	if response, err := io.ReadAll(conn); err != nil || !strings.HasPrefix(string(response), "HTTP/1.1 200") {
		t.Errorf("got %q, %v, want a response and then the end of the connection", response, err)
	}
}
