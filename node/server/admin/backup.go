package admin

import (
	"io"
	"net/http"
	"time"

	"hearsay/node/server/backup"
	"hearsay/store"
)

const (
	// BackupPath answers a GET with a backup. If the response breaks off, it is
	// invalid.
	BackupPath = "/admin/v1/backup"
	// RestorePath takes a backup by POST, with overwrite, other-cluster and
	// dry-run as parameters (see backup.Options). It answers a RestoreResponse.
	RestorePath = "/admin/v1/restore"
)

// stallTimeout is short, because the store keeps old data until a backup ends.
const stallTimeout = time.Minute

// A RestoreResponse is the result of a restore.
type RestoreResponse struct {
	backup.Restored
	// Replaced counts the keys that had another value. Keys has the first
	// MaxReplaced.
	Replaced uint64   `json:"replaced"`
	Keys     []string `json:"replaced_keys,omitempty"`
	Error    string   `json:"error,omitempty"` // empty after a complete restore
}

// MaxReplaced bounds RestoreResponse.Keys.
const MaxReplaced = 100

func (r *RestoreResponse) addReplaced(key store.Key) {
	if r.Replaced++; len(r.Keys) < MaxReplaced {
		r.Keys = append(r.Keys, key.Name)
	}
}

func (h handlers) backup(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/octet-stream")
	out := &stallWriter{out: w, conn: http.NewResponseController(w)}
	err := h.node.Backup(out)
	switch {
	case err == nil:
	case out.started:
		panic(http.ErrAbortHandler) // only a broken connection can show the failure now
	default:
		writeError(w, http.StatusConflict, err.Error())
	}
}

func (h handlers) restore(w http.ResponseWriter, r *http.Request) {
	conn := http.NewResponseController(w)
	// Some connections have no deadlines.
	_ = conn.SetWriteDeadline(time.Time{})
	defer func() { _ = conn.SetWriteDeadline(time.Now().Add(stallTimeout)) }()
	var done RestoreResponse
	var err error
	done.Restored, err = h.node.Restore(r.Context(), &stallReader{in: r.Body, conn: conn}, backup.Options{
		Overwrite:    r.URL.Query().Get("overwrite") == "true",
		OnReplace:    done.addReplaced,
		DryRun:       r.URL.Query().Get("dry-run") == "true",
		OtherCluster: r.URL.Query().Get("other-cluster") == "true",
	})
	if err != nil {
		done.Error = err.Error()
		writeJSON(w, http.StatusConflict, done)
		return
	}
	writeJSON(w, http.StatusOK, done)
}

type stallWriter struct {
	out     io.Writer
	conn    *http.ResponseController
	started bool
}

func (s *stallWriter) Write(p []byte) (int, error) {
	s.started = true
	_ = s.conn.SetWriteDeadline(time.Now().Add(stallTimeout))
	return s.out.Write(p)
}

type stallReader struct {
	in   io.Reader
	conn *http.ResponseController
}

func (s *stallReader) Read(p []byte) (int, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(stallTimeout))
	return s.in.Read(p)
}
