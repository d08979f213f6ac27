// Package rest serves the REST API v4 of Workers KV under /client/v4/, for wrangler and the
// official client libraries. The cluster is one account with any id.
package rest

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

// New returns the REST API of b.
func New(b api.Backend, opt api.Options) http.Handler {
	return api.Identify(b, &handler{api.NewFrontend(b, opt)})
}

type handler struct{ *api.Frontend }

type route struct {
	pattern   string // key in endpoints
	namespace string // id
	key       string
}

// live implements api.Namespace.
func (rt route) live(v *kv.View) (id string, err error) {
	return rt.namespace, v.CheckNamespace(rt.namespace)
}

// An endpoint answers a request or returns an error. Errors begin with op, if the service does
// so.
type endpoint struct {
	op    string
	serve func(*handler, http.ResponseWriter, *http.Request, route) error
}

const (
	namespaces     = "/accounts/{account}/storage/kv/namespaces"
	clusterProfile = "/accounts/{account}/storage/kv/profile"
)

// endpoints has them by path below /client/v4 and by method.
var endpoints = map[string]map[string]endpoint{
	"/memberships":        {"GET": {"", (*handler).listMemberships}},
	"/accounts":           {"GET": {"", (*handler).listAccounts}},
	"/user":               {"GET": {"", (*handler).getUser}},
	"/user/tokens/verify": {"GET": {"", (*handler).verifyToken}},
	namespaces: {
		"GET":  {"list namespaces", (*handler).listNamespaces},
		"POST": {"", (*handler).createNamespace},
	},
	namespaces + "/{id}": {
		"GET":    {"get namespace", (*handler).getNamespace},
		"PUT":    {"", (*handler).renameNamespace},
		"DELETE": {"", (*handler).deleteNamespace},
	},
	namespaces + "/{id}/keys": {
		"GET": {"list keys", (*handler).listKeys},
	},
	namespaces + "/{id}/values/{key}": {
		"GET":    {"get", (*handler).getValue},
		"PUT":    {"put", (*handler).putValue},
		"DELETE": {"remove key", (*handler).deleteValue},
	},
	namespaces + "/{id}/metadata/{key}": {
		"GET": {"get", (*handler).getMetadata},
	},
	namespaces + "/{id}/bulk": {
		"PUT":    {"bulk put", (*handler).bulkPut},
		"DELETE": {"bulk delete", (*handler).bulkDelete},
	},
	namespaces + "/{id}/bulk/delete": {
		"POST": {"bulk delete", (*handler).bulkDelete},
	},
	namespaces + "/{id}/bulk/get": {
		"POST": {"bulk get keys", (*handler).bulkGet},
	},
	namespaces + "/{id}/profile": profileEndpoints,
	clusterProfile:               profileEndpoints,
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	rt, err := parseRoute(r.URL.EscapedPath())
	if err != nil {
		h.fail(w, r, "", err)
		return
	}
	h.Backend.Profiles().SetHeader(w.Header(), rt.namespace)
	methods := endpoints[rt.pattern]
	if methods == nil {
		h.fail(w, r, "", &kv.Error{Status: 404, Code: codeNoRoute, Reason: "No route for that URI"})
		return
	}
	e, ok := methods[r.Method]
	if !ok {
		h.fail(w, r, "", &kv.Error{Status: 405, Code: codeMethod, Reason: "Method not allowed for this URI"})
		return
	}
	if err := e.serve(h, w, r, rt); err != nil {
		h.fail(w, r, e.op, err)
	}
}

// Codes of the REST API that do not belong to KV.
const (
	codeNoRoute   = 7000
	codeMisrouted = 7003
	codeMethod    = 10405
)

// parseRoute parses an escaped path. cloudflare-go does not escape slashes in keys.
func parseRoute(path string) (route, error) {
	below, ok := strings.CutPrefix(path, "/client/v4/accounts/")
	if !ok {
		return route{pattern: strings.TrimPrefix(path, "/client/v4")}, nil
	}
	account, below, _ := strings.Cut(below, "/")
	if below == "storage/kv/profile" {
		return route{pattern: clusterProfile}, nil
	}
	below, ok = strings.CutPrefix(below, "storage/kv/namespaces")
	switch {
	case !ok:
		return route{}, nil
	case account == "":
		return route{}, misrouted(path)
	case below == "" || below == "/":
		return route{pattern: namespaces}, nil
	case below[0] != '/':
		return route{}, nil
	}
	ns, below, more := strings.Cut(below[1:], "/")
	if ns == "" {
		return route{}, misrouted(path)
	}
	if !more {
		return route{pattern: namespaces + "/{id}", namespace: ns}, nil
	}
	kind, escaped, _ := strings.Cut(below, "/")
	if kind != "values" && kind != "metadata" {
		return route{pattern: namespaces + "/{id}/" + below, namespace: ns}, nil
	}
	key, err := url.PathUnescape(escaped)
	if err != nil {
		return route{}, invalid("Could not URL-decode key name")
	}
	return route{pattern: namespaces + "/{id}/" + kind + "/{key}", namespace: ns, key: key}, nil
}

// misrouted is for a path without the id of an account or a namespace.
func misrouted(path string) error {
	return &kv.Error{Status: 400, Code: codeMisrouted, Reason: "Could not route to " + path + ", perhaps your object identifier is invalid?"}
}

func (h *handler) fail(w http.ResponseWriter, r *http.Request, op string, err error) {
	e := api.PrepareError(w, r, h.Report, err)
	message := e.Reason
	if op != "" {
		message = fmt.Sprintf("%s: '%s'", op, message)
	}
	api.WriteJSON(w, e.Status, api.ErrorEnvelope(e.Code, message))
}

func writeResult(w http.ResponseWriter, result, info any) {
	api.WriteJSON(w, http.StatusOK, api.Envelope{
		Success: true, Errors: []api.EnvelopeError{}, Messages: []struct{}{}, Result: result, ResultInfo: info,
	})
}

func invalid(format string, args ...any) error {
	return &kv.Error{Status: 400, Code: kv.CodeInvalid, Reason: fmt.Sprintf(format, args...)}
}
