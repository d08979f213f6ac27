// Package binding implements the HTTP protocol that workerd uses for a KV binding, and Miniflare's
// variant of it.
//
// The runtime's requests do not identify a namespace, so its ID or title is taken from the path
// prefix /mf/{namespace} or from the X-KV-Namespace header.
package binding

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
	"hearsay/store"
)

// New returns a handler that serves the binding protocol for b.
func New(b api.Backend, opt api.Options) http.Handler {
	return api.Identify(b, &handler{api.NewFrontend(b, opt)})
}

type handler struct{ *api.Frontend }

const headerMetadata = "CF-KV-Metadata"

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r, ref, err := Unwrap(r)
	if err == nil {
		err = h.serve(w, r, ref)
	}
	if err != nil {
		api.WriteError(w, api.PrepareError(w, r, h.Report, api.ForWorker(err)))
	}
}

// serve handles a request for the namespace whose ID or title is ref.
func (h *handler) serve(w http.ResponseWriter, r *http.Request, ref string) error {
	// Use the escaped path, because /%2F is the key "/" whereas / is the listing.
	path := strings.TrimPrefix(r.URL.EscapedPath(), "/")
	q, err := api.Query(r)
	if err != nil {
		return err
	}
	ns := func(v *kv.View) (id string, err error) {
		id, err = h.resolve(r, v, ref)
		h.Backend.Profiles().SetHeader(w.Header(), id)
		return id, err
	}

	i := slices.IndexFunc(routes, func(rt route) bool {
		return rt.method == r.Method && (rt.path == path || rt.path == anyKey)
	})
	if i < 0 {
		return statusError(http.StatusMethodNotAllowed, kv.CodeInvalid)
	}
	if err := auth.Authorize(r, routes[i].rule); err != nil {
		return err
	}
	key, err := url.PathUnescape(path)
	if err != nil {
		return api.Invalid("Could not URL-decode key name")
	}
	return routes[i].serve(h, w, r, ns, key, q)
}

// A route is one operation of the protocol.
type route struct {
	method, path string // the path has no leading slash
	rule         auth.Rule
	serve        func(h *handler, w http.ResponseWriter, r *http.Request, ns api.Namespace, key string, q url.Values) error
}

// anyKey is the path of a route that matches every path.
const anyKey = "{key}"

// routes is the routing table. The first match applies.
var routes = []route{
	{http.MethodPost, "bulk/get", auth.NeedRead, (*handler).bulkGet},
	{http.MethodGet, "", auth.NeedRead, (*handler).list},
	{http.MethodGet, anyKey, auth.NeedRead, (*handler).get},
	{http.MethodPut, anyKey, auth.NeedWrite, (*handler).put},
	{http.MethodDelete, anyKey, auth.NeedWrite, (*handler).delete},
}

// Routes returns the method and the path of every operation, such as "GET /{key}".
func Routes() (all []string) {
	for _, rt := range routes {
		all = append(all, rt.method+" /"+rt.path)
	}
	return all
}

func (h *handler) delete(w http.ResponseWriter, r *http.Request, ns api.Namespace, key string, _ url.Values) error {
	return h.Delete(w, r, ns, key)
}

func (h *handler) get(w http.ResponseWriter, r *http.Request, ns api.Namespace, key string, q url.Values) error {
	e, err := h.Find(w, r, ns, func(v *kv.View, id string) (*store.Entry, error) {
		e, err := v.GetCached(id, key, q.Get("cache_ttl"))
		return e, api.DescribeMissing(w.Header(), v, id, key, err)
	})
	if errors.Is(err, store.ErrNotFound) {
		return statusError(http.StatusNotFound, kv.CodeKeyNotFound)
	}
	if err != nil {
		return err
	}
	if e.Metadata != nil {
		// DEL is valid in a JSON string, but not in a header.
		w.Header().Set(headerMetadata, strings.ReplaceAll(string(e.Metadata), "\x7f", `\u007f`))
	}
	return h.WriteValue(w, r, e)
}

func (h *handler) put(w http.ResponseWriter, r *http.Request, ns api.Namespace, key string, q url.Values) error {
	p := kv.Put{Key: key, TTL: q.Get("expiration_ttl"), Expiration: q.Get("expiration")}
	if metadata := r.Header.Values(headerMetadata); metadata != nil {
		p.Metadata = []byte(strings.Join(metadata, ","))
	}
	if err := h.CheckPutEarly(r, ns, p); err != nil {
		return err
	}
	value, err := h.Uploads.ReadBody(r)
	if err != nil {
		return err
	}
	return h.Put(w, r, ns, value, p)
}

// A listedKey is a key in a listing, in the format that the runtime expects. Its metadata is JSON
// encoded as a string.
type listedKey struct {
	Name       string `json:"name"`
	Expiration int64  `json:"expiration,omitempty"`
	Metadata   string `json:"metadata,omitempty"`
}

func (h *handler) list(w http.ResponseWriter, r *http.Request, ns api.Namespace, _ string, q url.Values) error {
	page, err := h.List(w, r, ns, q, "key_count_limit")
	if err != nil {
		return err
	}
	s := api.NewStream(w, r, http.StatusOK)
	s.Literal(`{"keys":`)
	s.Array(len(page.Keys), func(i int) any {
		k := page.Keys[i]
		return listedKey{Name: k.Name, Expiration: k.Expires, Metadata: string(k.Metadata)}
	})
	s.Literal(`,"list_complete":`)
	s.Value(page.Cursor == "")
	if page.Cursor != "" {
		s.Literal(`,"cursor":`)
		s.Value(page.Cursor)
	}
	s.Literal("}\n")
	s.Flush()
	return nil
}

func (h *handler) bulkGet(w http.ResponseWriter, r *http.Request, ns api.Namespace, _ string, _ url.Values) error {
	var body struct {
		Keys         api.BulkKeys `json:"keys"`
		Type         string       `json:"type"`
		WithMetadata bool         `json:"withMetadata"`
		// The runtime sends CacheTTL as a string.
		CacheTTL json.RawMessage `json:"cacheTtl"`
	}
	invalid := func(error) error { return api.Invalid(`The body must be JSON: {"keys": [...]}`) }
	if err := api.ReadJSON(r, api.MaxBulkGetBody, &body, invalid); err != nil {
		return err
	}
	const maxTTL = 64 // bytes; only the leading digits matter, and q is kept without a reservation
	ttl := body.CacheTTL[:min(len(body.CacheTTL), maxTTL)]
	q := kv.BulkGet{Keys: body.Keys, Type: body.Type, CacheTTL: strings.Trim(string(ttl), `"`)}
	return h.BulkGet(w, r, ns, q, api.BulkFormat{Metadata: body.WithMetadata, After: "\n"})
}

// resolve returns the ID of the namespace ref. If there is none and CreateNamespaces is set, it
// creates the namespace, provided that the token allows that.
func (h *handler) resolve(r *http.Request, v *kv.View, ref string) (ns string, err error) {
	ns, err = auth.Resolve(r, v, ref)
	e, ok := errors.AsType[*kv.Error](err)
	missing := ok && e.Code == kv.CodeNamespaceNotFound
	if !missing || !h.CreateNamespaces {
		return ns, err
	}
	if token := auth.TokenOf(r); !token.Has(auth.Write) || !token.Covers("", ref) {
		return ns, err
	}
	n, ws, err := v.CreateNamespace(ref)
	if err != nil {
		return "", err
	}
	_, err = h.Backend.Write(r.Context(), ws)
	return n.ID, err
}

// statusError returns an error whose reason is the standard phrase for status.
func statusError(status, code int) error {
	return &kv.Error{Status: status, Code: code, Reason: http.StatusText(status)}
}
