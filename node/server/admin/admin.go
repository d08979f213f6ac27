// Package admin serves a node's admin port: health, metrics, status, backups,
// and emulated faults.
package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"hearsay/node/client"
)

// A Source is the node behind the handler. Its methods must not block, except
// Init, Drain, CancelDrain, Backup and Restore.
type Source interface {
	// Alive returns why the node has stopped, or nil while it runs.
	Alive() error
	// ReadyForReads returns why clients should not read from the node, or nil.
	ReadyForReads() error
	// Ready is ReadyForReads, but also fails if the node does not accept writes.
	Ready() error
	Status() client.Status
	// Conflicts returns the detected lost updates, oldest first.
	Conflicts() []client.Conflict
	// Provenance returns the node's entry of a key. Namespace is an id or a
	// title.
	Provenance(namespace, key string) (client.Provenance, error)
	// Init creates the cluster unless it exists. It may block for some seconds.
	Init(context.Context) (client.InitResponse, error)
	// Recover checks or starts a recovery.
	Recover(client.RecoverRequest) (client.RecoverResponse, error)
	// Forget starts to remove members by name or id. It is done when Status has
	// a later epoch that does not list them.
	Forget(client.ForgetRequest) (client.ForgetResponse, error)
	// Drain makes the node leave the cluster, and fails unless it has left
	// within wait. If wait is 0, Drain only starts that.
	Drain(ctx context.Context, wait time.Duration) (client.DrainResponse, error)
	// CancelDrain makes a draining node stay, and fails unless that is certain
	// within wait.
	CancelDrain(ctx context.Context, wait time.Duration) error
	// Backup writes a backup to w, which is invalid after an error.
	Backup(w io.Writer) error
	// Restore writes a backup to the cluster. Its result is valid even with an
	// error.
	Restore(ctx context.Context, r io.Reader, opt client.RestoreOptions) (client.RestoreReport, error)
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
	mux.HandleFunc("GET "+client.HealthPath, func(w http.ResponseWriter, _ *http.Request) {
		status, body := healthBody("alive", s.Alive())
		writeJSON(w, status, body)
	})
	mux.HandleFunc("GET "+client.ReadyPath, func(w http.ResponseWriter, r *http.Request) {
		reason, readOnly := s.ReadyForReads(), s.Ready()
		if r.URL.Query().Has("write") {
			reason = readOnly
		}
		status, body := healthBody("ready", reason)
		if reason == nil && readOnly != nil {
			body["read_only"] = readOnly.Error()
		}
		own := s.Status()
		if own.ClusterID != "" {
			body["cluster_id"] = own.ClusterID
		}
		if problems := own.NetworkProblems(); len(problems) > 0 {
			body["network"] = problems // the node may still be ready
		}
		if opt.Chaos != nil {
			body["chaos"] = true // this is no node for real data
		}
		writeJSON(w, status, body)
	})
	mux.HandleFunc("GET "+client.StatusPath, func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, s.Status())
	})
	mux.HandleFunc("GET "+client.ConflictsPath, func(w http.ResponseWriter, _ *http.Request) {
		found := client.Conflicts{Node: s.Status().Name, Conflicts: s.Conflicts()}
		writeResult(w, found, s.Alive(), http.StatusServiceUnavailable) // a stopped node lists none
	})
	mux.HandleFunc("GET "+client.WhyPath, h.why)
	mux.HandleFunc("POST "+client.InitPath, h.init)
	mux.HandleFunc("POST "+client.RecoverPath, h.recover)
	mux.HandleFunc("POST "+client.ForgetPath, h.forget)
	mux.HandleFunc("POST "+client.DrainPath, h.drain)
	mux.HandleFunc("DELETE "+client.DrainPath, h.drain)
	mux.HandleFunc("GET "+client.BackupPath, h.backup)
	mux.HandleFunc("POST "+client.RestorePath, h.restore)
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

const maxForget = 64 << 10 // bytes

func (h handlers) forget(w http.ResponseWriter, r *http.Request) {
	var in client.ForgetRequest
	switch err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxForget)).Decode(&in); {
	case err != nil:
		writeError(w, http.StatusBadRequest, fmt.Sprintf(`body must be {"nodes": ["…"]}: %v`, err))
	case len(in.Nodes) == 0:
		writeError(w, http.StatusBadRequest, `"nodes" is empty: give the names or ids to forget`)
	default:
		forgotten, err := h.node.Forget(in)
		writeResult(w, forgotten, err, http.StatusConflict)
	}
}

func (h handlers) drain(w http.ResponseWriter, r *http.Request) {
	wait, err := parseWait(r.URL.Query())
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wait + stallTimeout)) // some connections have no deadlines
	if r.Method == http.MethodDelete {
		writeResult(w, client.DrainResponse{Cancelled: true}, h.node.CancelDrain(r.Context(), wait), http.StatusConflict)
		return
	}
	left, err := h.node.Drain(r.Context(), wait)
	writeResult(w, left, err, http.StatusConflict)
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
