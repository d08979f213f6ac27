// Package api has what the HTTP front ends of a node share.
package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"hearsay/node"
	"hearsay/node/bookmark"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/store"
)

var (
	// ErrOverloaded means that nothing was changed, because there was no memory in time.
	ErrOverloaded = errors.New("api: the node is overloaded")
	// ErrStopped means that the node is stopping. A write may have been accepted.
	ErrStopped = errors.New("api: the node is stopping")
)

// A Backend is a node. It is safe for concurrent use.
type Backend interface {
	// View returns the latest view. The caller closes it.
	View() *kv.View
	// ViewChanged returns a channel that is closed when there is a newer view, or nil after a
	// stop. Take it before the view.
	ViewChanged() <-chan struct{}
	// Write executes ws and waits for their acknowledgement. The replies have the same order.
	// Beside an error, they are those of the first writes that are done. The node retains the
	// data of ws, and always takes over their uploads.
	Write(ctx context.Context, ws []node.Write) ([]node.Reply, error)
	Identity() Identity
	// BookmarkKey signs the cluster's bookmarks.
	BookmarkKey() bookmark.Key
	Staging() Staging
	Profiles() *Profiles
}

// Identity names a node.
type Identity struct {
	Cluster string // id
	Node    store.NodeID
	Name    string // a label, not unique
	Region  string
}

// Response headers
const (
	headerRegion  = "Hearsay-Region"
	headerNode    = "Hearsay-Node"
	headerVersion = "Hearsay-Version"
)

// Identify adds the node's name and region and the cluster's profile to the answers of h.
func Identify(b Backend, h http.Handler) http.Handler {
	region, name := []string{b.Identity().Region}, []string{b.Identity().Name}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()[headerRegion], w.Header()[headerNode] = region, name
		b.Profiles().SetHeader(w.Header(), profile.Cluster)
		h.ServeHTTP(w, r)
	})
}

// SetVersion adds a version to an answer.
func SetVersion(h http.Header, v store.Version) { h.Set(headerVersion, v.String()) }

// ClientPort routes requests to the front ends. It aborts slow bodies and rejects those that
// are too long. http.ServeMux would redirect keys with // or .. in them.
func ClientPort(rest, binding http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > maxDiscard { // before r.Body is replaced, so that net/http leaves it unread
			reason := fmt.Sprintf("A body of %d bytes is too long. A value may have %d.", r.ContentLength, kv.MaxValue)
			WriteJSON(w, http.StatusRequestEntityTooLarge, ErrorEnvelope(kv.CodeInvalid, reason))
			return
		}
		RequireBodyRate(w, r)
		switch {
		case forBinding(r):
			binding.ServeHTTP(w, r)
		case forREST(r):
			rest.ServeHTTP(w, r)
		default:
			http.Error(w, "No namespace: name one in the header "+HeaderNamespace+", or use the REST API below /client/v4/", http.StatusNotFound)
		}
	})
}

// ForClientPort reports whether r belongs to a client port.
func ForClientPort(r *http.Request) bool { return forBinding(r) || forREST(r) }

func forBinding(r *http.Request) bool {
	return r.Header.Get(HeaderNamespace) != "" || strings.HasPrefix(r.URL.EscapedPath(), "/mf/")
}

func forREST(r *http.Request) bool { return strings.HasPrefix(r.URL.EscapedPath(), "/client/v4/") }

// HeaderNamespace has a binding's namespace, by id or title.
const HeaderNamespace = "X-KV-Namespace"
