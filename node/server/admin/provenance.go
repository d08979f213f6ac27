package admin

import (
	"net/http"
	"time"

	"hearsay/store"
)

// A Provenance is a node's entry of a key and how it arrived.
type Provenance struct {
	Node      store.NodeID `json:"node"`
	Name      string       `json:"name"`
	Region    string       `json:"region"`
	Namespace string       `json:"namespace"` // id, empty if unknown
	Key       string       `json:"key"`
	Profile   string       `json:"profile,omitempty"` // of the namespace, empty for fast
	Entry     *HeldEntry   `json:"holds"`             // nil for none
}

// A HeldEntry is the entry of a key at one node.
type HeldEntry struct {
	Write   Write     `json:"write"`
	State   string    `json:"state"` // live, deleted or expired
	Bytes   int64     `json:"bytes"`
	Begins  string    `json:"begins"`
	Expires time.Time `json:"expires,omitzero"`
	Request string    `json:"request,omitempty"`
	// Replaced has the earlier versions that the writer knew, the last one of
	// each origin. It also knew all up to Through, and if Doubtful perhaps
	// others.
	Replaced []Write `json:"replaced"`
	Through  string  `json:"replaced_through"` // empty for none
	Doubtful bool    `json:"replaced_doubtful"`
	// Path is WrittenHere, fresh, relay or pull; empty if forgotten.
	Path string `json:"path"`
	// OutOfOrder: earlier writes of the same node arrived later.
	OutOfOrder bool      `json:"ahead"`
	From       string    `json:"from,omitempty"`   // name of the sender
	Arrived    time.Time `json:"arrived,omitzero"` // by this node's clock
}

// WrittenHere is the Path of the node's own writes.
const WrittenHere = "written here"

func serveProvenance(s Source) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		ns, key := q.Get("namespace"), q.Get("key")
		if ns == "" || key == "" {
			writeError(w, http.StatusBadRequest, "no key given, use ?namespace=ID-OR-TITLE&key=KEY")
			return
		}
		found, err := s.Provenance(ns, key)
		if err != nil {
			writeError(w, http.StatusServiceUnavailable, err.Error())
			return
		}
		writeJSON(w, http.StatusOK, found)
	}
}
