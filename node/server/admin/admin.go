// Package admin serves a node's admin port: health, metrics, status, backups,
// and emulated faults.
package admin

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"hearsay/node/server/backup"
	"hearsay/store"
)

// A Source is the node behind the handler. Its methods must not block, except
// Backup and Restore.
type Source interface {
	// Alive returns why the node has stopped, or nil while it runs.
	Alive() error
	// Ready returns why clients should not use the node yet, or nil.
	Ready() error
	Status() Status
	// Conflicts returns the detected lost updates, oldest first.
	Conflicts() []Conflict
	// Provenance returns the node's entry of a key. Namespace is an id or a
	// title.
	Provenance(namespace, key string) (Provenance, error)
	// Forget removes members by name or id, and returns their ids. It is done
	// when Status no longer lists them.
	Forget(ForgetRequest) ([]store.NodeID, error)
	// Drain makes the node leave the cluster. It is done when Status no longer
	// lists it as a member.
	Drain() error
	// Backup writes a backup to w, which is invalid after an error.
	Backup(w io.Writer) error
	// Restore writes a backup to the cluster. Its result is valid even with an
	// error.
	Restore(ctx context.Context, r io.Reader, opt backup.Options) (backup.Restored, error)
}

// Options are the optional parts of the admin port.
type Options struct {
	Metrics prometheus.Gatherer // nil for none
	Chaos   http.Handler        // of emulated faults; nil for none
	Page    http.Handler        // of the page and its files; nil for none
	Client  http.Handler        // of the client port, which the page cannot reach by itself; nil for none
}

// New returns the handler of the admin port. It has no authentication: only
// operators may reach it.
func New(s Source, opt Options) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		status, body := healthBody("alive", s.Alive())
		writeJSON(w, status, body)
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		status, body := healthBody("ready", s.Ready())
		if problems := s.Status().Network.Problems(); len(problems) > 0 {
			body["network"] = problems // the node may still be ready
		}
		if opt.Chaos != nil {
			body["chaos"] = true // this is no node for real data
		}
		writeJSON(w, status, body)
	})
	mux.HandleFunc("GET /admin/v1/status", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, s.Status())
	})
	mux.HandleFunc("GET /admin/v1/conflicts", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, map[string]any{"name": s.Status().Name, "conflicts": s.Conflicts()})
	})
	mux.HandleFunc("GET /admin/v1/why", serveProvenance(s))
	mux.HandleFunc("POST /admin/v1/forget", func(w http.ResponseWriter, r *http.Request) { serveForget(w, r, s) })
	mux.HandleFunc("POST /admin/v1/drain", func(w http.ResponseWriter, _ *http.Request) {
		if err := s.Drain(); err != nil {
			writeError(w, http.StatusConflict, err.Error())
			return
		}
		writeJSON(w, http.StatusOK, struct{}{})
	})
	mux.HandleFunc("GET "+BackupPath, func(w http.ResponseWriter, _ *http.Request) { serveBackup(w, s) })
	mux.HandleFunc("POST "+RestorePath, func(w http.ResponseWriter, r *http.Request) { serveRestore(w, r, s) })
	if opt.Metrics != nil {
		mux.Handle("GET /metrics", promhttp.HandlerFor(opt.Metrics, promhttp.HandlerOpts{}))
	}
	if opt.Page != nil {
		mux.Handle("GET /{$}", opt.Page)
		mux.Handle("GET /{file}", opt.Page)
	}
	if opt.Client != nil {
		mux.HandleFunc("/admin/v1/client/v4/", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Content-Type-Options", "nosniff") // a stored value is no script of the page
			http.StripPrefix("/admin/v1", opt.Client).ServeHTTP(w, r)
		})
	}
	faults := opt.Chaos
	if faults == nil {
		faults = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			writeError(w, http.StatusNotFound, "no faults here: start the nodes with hearsay dev, or with hearsay node --chaos")
		})
	}
	mux.Handle("/admin/v1/chaos/", faults)
	return mux
}

func healthBody(question string, reason error) (status int, body map[string]any) {
	if reason != nil {
		return http.StatusServiceUnavailable, map[string]any{question: false, "why": reason.Error()}
	}
	return http.StatusOK, map[string]any{question: true}
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	_ = enc.Encode(body) // too late to report an error
}

func writeError(w http.ResponseWriter, status int, reason string) {
	writeJSON(w, status, map[string]string{"error": reason})
}
