// Package admin serves a node's admin port: health, metrics, status, backups,
// and emulated faults.
package admin

import (
	"context"
	"encoding/json"
	"fmt"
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
	Restore(ctx context.Context, r io.Reader, opt backup.Options) (backup.Report, error)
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
	h, mux := handlers{s}, http.NewServeMux()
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
	mux.HandleFunc("GET /admin/v1/why", h.why)
	mux.HandleFunc("POST /admin/v1/forget", h.forget)
	mux.HandleFunc("POST /admin/v1/drain", h.drain)
	mux.HandleFunc("GET "+BackupPath, h.backup)
	mux.HandleFunc("POST "+RestorePath, h.restore)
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

// handlers serve the commands of operators.
type handlers struct{ node Source }

func (h handlers) why(w http.ResponseWriter, r *http.Request) {
	ns, key := r.URL.Query().Get("namespace"), r.URL.Query().Get("key")
	if ns == "" || key == "" {
		writeError(w, http.StatusBadRequest, "no key given, use ?namespace=ID-OR-TITLE&key=KEY")
		return
	}
	found, err := h.node.Provenance(ns, key)
	writeResult(w, found, err, http.StatusServiceUnavailable)
}

// A ForgetRequest is the body of a POST to /admin/v1/forget.
type ForgetRequest struct {
	Nodes       []string `json:"nodes"`        // names or ids
	Force       bool     `json:"force"`        // also running members
	SwitchedOff bool     `json:"switched_off"` // off for good, not just partitioned
}

// A ForgetResponse has the ids of the members to be removed.
type ForgetResponse struct {
	IDs []store.NodeID `json:"ids"`
}

const maxForget = 64 << 10 // bytes

func (h handlers) forget(w http.ResponseWriter, r *http.Request) {
	var in ForgetRequest
	switch err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxForget)).Decode(&in); {
	case err != nil:
		writeError(w, http.StatusBadRequest, fmt.Sprintf(`body must be {"nodes": ["…"]}: %v`, err))
	case len(in.Nodes) == 0:
		writeError(w, http.StatusBadRequest, `"nodes" is empty: give the names or ids to forget`)
	default:
		ids, err := h.node.Forget(in)
		writeResult(w, ForgetResponse{ids}, err, http.StatusConflict)
	}
}

func (h handlers) drain(w http.ResponseWriter, _ *http.Request) {
	writeResult(w, struct{}{}, h.node.Drain(), http.StatusConflict)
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

// writeResult answers with result, or with err under errStatus.
func writeResult(w http.ResponseWriter, result any, err error, errStatus int) {
	if err != nil {
		writeError(w, errStatus, err.Error())
		return
	}
	writeJSON(w, http.StatusOK, result)
}
