// Package monitor implements the HTTP API of a node's monitor port: the probes for orchestrators
// and load balancers, and the metrics for Prometheus.
//
// A probe that waits behind clients gets a busy node killed. A probe is therefore counted against
// no token, uses only state that is in memory, and waits neither for the node's loop nor for its
// disk.
package monitor

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"hearsay/node/server/api"
	"hearsay/node/server/auth"
)

// The paths of a monitor port.
const (
	HealthPath  = "/healthz"
	ReadyPath   = "/readyz"
	MetricsPath = "/metrics"
)

// A Source is the node that the probes describe. None of its methods may block.
type Source interface {
	// Alive returns nil while the node is running, and afterwards the reason why it stopped.
	Alive() error
	// ReadyForReads returns nil if clients should read from the node, and otherwise the reason.
	ReadyForReads() error
	// Ready is like ReadyForReads, but also requires that the node accepts writes.
	Ready() error
	// NetworkProblems describes the node's problems in reaching other members. A node can have some
	// and still be ready.
	NetworkProblems() []string
	// ScrapeBytes returns the memory for the gathered metrics and their compression.
	ScrapeBytes() int64
}

// Options configure the monitor port.
type Options struct {
	Metrics prometheus.Gatherer // source of /metrics
	Chaos   bool                // faults can be injected, so the node must not store real data
}

// New returns the routes of the monitor port.
func New(s Source, opt Options) *auth.Mux {
	mux := new(auth.Mux)
	mux.HandleFunc("GET "+HealthPath, auth.NeedMetrics, func(w http.ResponseWriter, _ *http.Request) {
		respond(w, "alive", s.Alive(), map[string]any{})
	})
	mux.HandleFunc("GET "+ReadyPath, auth.NeedMetrics, func(w http.ResponseWriter, r *http.Request) {
		reason := s.ReadyForReads()
		readOnly := s.Ready()
		if r.URL.Query().Has("write") {
			reason = readOnly
		}
		details := map[string]any{}
		if reason == nil && readOnly != nil {
			details["read_only"] = readOnly.Error()
		}
		if problems := s.NetworkProblems(); len(problems) > 0 {
			details["network"] = problems
		}
		if opt.Chaos {
			details["chaos"] = true
		}
		respond(w, "ready", reason, details)
	})
	metrics := promhttp.HandlerFor(opt.Metrics, promhttp.HandlerOpts{})
	mux.HandleFunc("GET "+MetricsPath, auth.NeedMetrics, func(w http.ResponseWriter, r *http.Request) {
		api.Reserving(s.ScrapeBytes(), metrics.ServeHTTP)(w, r)
	})
	return mux
}

// respond answers a probe's question with yes if reason is nil, and adds that answer to details.
func respond(w http.ResponseWriter, question string, reason error, details map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	details[question] = reason == nil
	if reason != nil {
		details["why"] = reason.Error()
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	_ = enc.Encode(details) // too late to report an error
}

// IgnoreBodies closes the connection of a request that has a body, without waiting for that body.
// No request of this port needs one, and net/http would otherwise keep the connection busy for as
// long as the body takes to arrive.
func IgnoreBodies(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			w.Header().Set("Connection", "close")
			_ = http.NewResponseController(w).SetReadDeadline(time.Now()) // some connections do not support deadlines
		}
		next.ServeHTTP(w, r)
	})
}
