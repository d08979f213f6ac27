// Package admin implements the HTTP API of a node's admin port: status, cluster operations,
// backups, profiles and fault injection.
//
// The handlers only translate requests into calls to a Source, which node/server implements.
// Package node/client defines the paths and the JSON types. Scripts depend on the JSON field names,
// so those must not change even where they differ from the Go names. An error response has the form
// {"error": "..."}.
//
// Each route has a rule that says which tokens may use it; see package auth. A request that its
// token does not allow gets an error in the format of Cloudflare's API, as on the client port.
//
// Most requests return immediately. For example, forget only starts a removal, and the status shows
// when it is complete. A drain can instead wait for its result, because a drained node exits, so
// only a request that is already waiting can confirm that it has left.
//
// Backup and restore have no overall timeout, but the minimum rate of all requests applies to them.
// A backup that fails after its first byte can only abort the connection, so the client must verify
// the footer.
package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"
	"slices"
	"time"

	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
)

// A Source is the node that the admin port operates on. Only Init, Drain, CancelDrain, Backup and
// Restore may block for long.
type Source interface {
	// Alive returns nil while the node is running, and afterwards the reason why it stopped.
	Alive() error
	Status() client.Status
	// Flush makes the regions exchange their batches; see node.Flush.
	Flush()
	// ClusterSize returns the numbers of nodes and of origins that Status lists.
	ClusterSize() (nodes, origins int)
	// Conflicts returns the detected conflicts, oldest first.
	Conflicts() []client.Conflict
	// Provenance describes the node's entry for a key and how it arrived.
	Provenance(namespace api.Namespace, key string) (client.Provenance, error)
	// Init creates the cluster unless it already exists. It may block for several seconds.
	Init(context.Context) (client.InitResponse, error)
	// Recover validates a recovery, starts it, or reports its progress.
	Recover(client.RecoverRequest) (client.RecoverResponse, error)
	// Forget starts the removal of members, given by name or ID. The removal is complete when
	// Status reports a later epoch that does not list them.
	Forget(client.ForgetRequest) (client.ForgetResponse, error)
	// Drain makes the node leave the cluster, and fails unless it has left within wait. If wait is
	// 0, Drain returns as soon as the drain has started. It refuses to start while the node does
	// not reach all members.
	Drain(ctx context.Context, wait time.Duration) (client.DrainResponse, error)
	// CancelDrain cancels a drain, and fails unless it is certain within wait that the node remains
	// a member.
	CancelDrain(ctx context.Context, wait time.Duration) error
	// Backup writes a backup to w. On error the output is invalid.
	Backup(w io.Writer) error
	// Restore writes a backup to the cluster. The report is valid even on error.
	Restore(ctx context.Context, r io.Reader, opt client.RestoreOptions) (client.RestoreReport, error)
}

// Options are the optional parts of the admin port. Any of them may be nil.
type Options struct {
	Chaos  http.Handler // the fault injection API
	Page   http.Handler // the web UI and its files
	Client http.Handler // the client APIs, for the web UI, which cannot reach the client port
}

// The memory that requests reserve, in bytes. Requests that need the scope admin reserve none, so
// that an operator can still act while other tokens hold all of the memory.
const (
	listBytes     = 4 << 20  // for all conflicts, all faults, or the history of a key
	arrivalsBytes = 16 << 20 // for a page of arrivals
	nodeBytes     = 16 << 10 // for each node in a status
	originBytes   = 512      // for each origin in a status
)

// New returns the routes of the admin port.
func New(s Source, opt Options) *auth.Mux {
	h := handlers{s}
	mux := new(auth.Mux)
	mux.HandleFunc("GET "+client.StatusPath, auth.NeedMetrics, h.reserving(0, h.status))
	mux.HandleFunc("GET /admin/v1/summary", auth.NeedMetrics, h.reserving(0, h.summary))
	mux.HandleFunc("GET "+client.ConflictsPath, auth.NeedRead, h.reserving(listBytes, h.conflicts))
	mux.HandleFunc("GET "+client.WhyPath, auth.NeedRead, h.reserving(listBytes, h.why))
	mux.HandleFunc("POST "+client.InitPath, auth.NeedAdmin, h.init)
	mux.HandleFunc("POST "+client.RecoverPath, auth.NeedAdmin, h.recover)
	mux.HandleFunc("POST "+client.ForgetPath, auth.NeedAdmin, h.forget)
	mux.HandleFunc("POST "+client.DrainPath, auth.NeedAdmin, h.drain)
	mux.HandleFunc("DELETE "+client.DrainPath, auth.NeedAdmin, h.drain)
	mux.HandleFunc("GET "+client.BackupPath, auth.NeedAdmin, h.backup)
	mux.HandleFunc("POST "+client.RestorePath, auth.NeedAdmin, h.restore)
	mux.HandleFunc("GET /debug/pprof/", auth.NeedAdmin, pprof.Index) // also serves the named profiles, such as heap
	mux.HandleFunc("GET /debug/pprof/profile", auth.NeedAdmin, pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/trace", auth.NeedAdmin, pprof.Trace)

	if opt.Page != nil {
		mux.Handle("GET /{$}", auth.NeedToken, opt.Page)
		mux.Handle("GET /{file}", auth.NeedToken, opt.Page)
	}
	if opt.Client != nil {
		// Each endpoint of the REST API has a rule of its own.
		mux.Handle("/admin/v1/client/v4/", auth.NeedToken, http.StripPrefix("/admin/v1", opt.Client))
	}
	faults := opt.Chaos
	if faults == nil {
		faults = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			writeError(w, http.StatusNotFound,
				"fault injection is disabled: start the nodes with hearsay dev, or with hearsay node --chaos")
		})
	}
	HandleFaults(mux, faults)
	return mux
}

// HandleFaults adds the routes of the fault injection API to mux.
func HandleFaults(mux *auth.Mux, faults http.Handler) {
	mux.Handle("GET "+client.FaultsPath, auth.NeedMetrics, api.Reserving(listBytes, faults.ServeHTTP))
	mux.Handle("GET "+client.ArrivalsPath, auth.NeedReadAll, api.Reserving(arrivalsBytes, faults.ServeHTTP))
	mux.Handle("/admin/v1/chaos/", auth.NeedAdmin, faults)
}

// handlers implements the endpoints for operators' commands.
type handlers struct{ node Source }

// reserving is like api.Reserving, but adds the memory for the node's status.
func (h handlers) reserving(bytes int, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		nodes, origins := h.node.ClusterSize()
		api.Reserving(int64(bytes+nodes*nodeBytes+origins*originBytes), next)(w, r)
	}
}

func (h handlers) status(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("flush") {
		h.node.Flush()
	}
	s := h.node.Status()
	if !auth.NeedReadAll.Allows(auth.TokenOf(r)) {
		s.LatestWrite = nil // it names a namespace and a key
	}
	writeJSON(w, http.StatusOK, s)
}

func (h handlers) summary(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, diagnosis.Summarize([]client.Status{h.node.Status()}, nil))
}

func (h handlers) conflicts(w http.ResponseWriter, r *http.Request) {
	token := auth.TokenOf(r)
	visible := slices.DeleteFunc(h.node.Conflicts(), func(c client.Conflict) bool { return !token.Covers(c.Namespace, c.Title) })
	if err := h.node.Alive(); err != nil { // the list of a stopped node would wrongly be empty
		writeError(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	s := api.NewStream(w, r, http.StatusOK) // in the format of client.Conflicts
	s.Literal(`{"name":`)
	s.Value(h.node.Status().Name)
	s.Literal(`,"conflicts":`)
	s.Array(len(visible), func(i int) any { return visible[i] })
	s.Literal("}\n")
	s.Flush()
}

func (h handlers) why(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	ns := query.Get("namespace")
	key := query.Get("key")
	if ns == "" || key == "" {
		writeError(w, http.StatusBadRequest, "no key given, use ?namespace=ID-OR-TITLE&key=KEY")
		return
	}
	found, err := h.node.Provenance(func(v *kv.View) (string, error) { return auth.Resolve(r, v, ns) }, key)
	if e, ok := errors.AsType[*kv.Error](err); ok {
		writeJSON(w, e.Status, api.ErrorEnvelope(e.Code, e.Reason))
		return
	}
	writeResult(w, found, err, http.StatusServiceUnavailable)
}

const maxCommandBody = 64 << 10 // bytes, for a forget or recover request

func (h handlers) forget(w http.ResponseWriter, r *http.Request) {
	var in client.ForgetRequest
	switch err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxCommandBody)).Decode(&in); {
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
	if r.Method == http.MethodDelete {
		err := h.node.CancelDrain(r.Context(), wait)
		writeResult(w, client.DrainResponse{Cancelled: true}, err, http.StatusConflict)
		return
	}
	left, err := h.node.Drain(r.Context(), wait)
	writeResult(w, left, err, http.StatusConflict)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	_ = enc.Encode(body) // too late to report an error
}

func writeError(w http.ResponseWriter, status int, reason string) {
	writeJSON(w, status, map[string]string{"error": api.Shorten(reason)})
}

// writeResult responds with result, or with errStatus and err if err is not nil.
func writeResult(w http.ResponseWriter, result any, err error, errStatus int) {
	if err != nil {
		writeError(w, errStatus, err.Error())
		return
	}
	writeJSON(w, http.StatusOK, result)
}
