// Package rest serves the REST API v4 of Workers KV under /client/v4/, for wrangler and the
// official client libraries. The cluster is one account with any id.
package rest

import (
	"encoding/json"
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

// A request is what an endpoint works on.
type request struct {
	*api.Frontend
	route
	w http.ResponseWriter
	r *http.Request
}

// An endpoint returns the result for the envelope, or an error. Errors begin with op, if the
// service does so.
type endpoint struct {
	op    string
	serve func(request) (result any, err error)
}

// A paged result is a part of a list, with its result_info.
type paged struct{ items, info any }

// answered is the result of an endpoint that has written its own answer.
type answered struct{}

const (
	namespaces     = "/accounts/{account}/storage/kv/namespaces"
	clusterProfile = "/accounts/{account}/storage/kv/profile"
)

// The cluster is one account, which clients look for before its namespaces. Every token is
// valid: a node has no access control.
const (
	account    = `{"id":"local","name":"local"}`
	membership = `{"id":"local","status":"accepted","account":` + account + `,"roles":[]}`
	user       = `{"id":"local","email":"local@localhost"}`
	token      = `{"id":"local","status":"active"}`
)

// always answers with a fixed result.
func always(result string) func(request) (any, error) {
	return func(request) (any, error) { return json.RawMessage(result), nil }
}

// listOf answers with a list of one fixed item.
func listOf(item string) func(request) (any, error) {
	return func(c request) (any, error) {
		q, err := api.Query(c.r)
		if err != nil {
			return nil, err
		}
		return paginate(q, []json.RawMessage{json.RawMessage(item)})
	}
}

// endpoints has them by path below /client/v4 and by method.
var endpoints = map[string]map[string]endpoint{
	"/memberships":        {"GET": {"", listOf(membership)}},
	"/accounts":           {"GET": {"", listOf(account)}},
	"/user":               {"GET": {"", always(user)}},
	"/user/tokens/verify": {"GET": {"", always(token)}},
	namespaces: {
		"GET":  {"list namespaces", request.listNamespaces},
		"POST": {"", request.createNamespace},
	},
	namespaces + "/{id}": {
		"GET":    {"get namespace", request.getNamespace},
		"PUT":    {"", request.renameNamespace},
		"DELETE": {"", request.deleteNamespace},
	},
	namespaces + "/{id}/keys": {
		"GET": {"list keys", request.listKeys},
	},
	namespaces + "/{id}/values/{key}": {
		"GET":    {"get", request.getValue},
		"PUT":    {"put", request.putValue},
		"DELETE": {"remove key", request.deleteValue},
	},
	namespaces + "/{id}/metadata/{key}": {
		"GET": {"get", request.getMetadata},
	},
	namespaces + "/{id}/bulk": {
		"PUT":    {"bulk put", request.bulkPut},
		"DELETE": {"bulk delete", request.bulkDelete},
	},
	namespaces + "/{id}/bulk/delete": {
		"POST": {"bulk delete", request.bulkDelete},
	},
	namespaces + "/{id}/bulk/get": {
		"POST": {"bulk get keys", request.bulkGet},
	},
	namespaces + "/{id}/profile": profileEndpoints,
	clusterProfile:               profileEndpoints,
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := request{Frontend: h.Frontend, w: w, r: r}
	e, err := c.findEndpoint()
	if err != nil {
		c.fail("", err)
		return
	}
	result, err := e.serve(c)
	if err != nil {
		c.fail(e.op, err)
		return
	}
	switch result := result.(type) {
	case answered:
	case paged:
		c.succeed(result.items, result.info)
	default:
		c.succeed(result, nil)
	}
}

// findEndpoint also sets the route of c.
func (c *request) findEndpoint() (e endpoint, err error) {
	if c.route, err = parseRoute(c.r.URL.EscapedPath()); err != nil {
		return e, err
	}
	c.Backend.Profiles().SetHeader(c.w.Header(), c.namespace)
	methods := endpoints[c.pattern]
	if methods == nil {
		return e, &kv.Error{Status: 404, Code: codeNoRoute, Reason: "No route for that URI"}
	}
	e, ok := methods[c.r.Method]
	if !ok {
		return e, &kv.Error{Status: 405, Code: codeMethod, Reason: "Method not allowed for this URI"}
	}
	return e, nil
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
	accountID, below, _ := strings.Cut(below, "/")
	if below == "storage/kv/profile" {
		return route{pattern: clusterProfile}, nil
	}
	below, ok = strings.CutPrefix(below, "storage/kv/namespaces")
	switch {
	case !ok:
		return route{}, nil
	case accountID == "":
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
		return route{}, api.Invalid("Could not URL-decode key name")
	}
	return route{pattern: namespaces + "/{id}/" + kind + "/{key}", namespace: ns, key: key}, nil
}

// misrouted is for a path without the id of an account or a namespace.
func misrouted(path string) error {
	return &kv.Error{Status: 400, Code: codeMisrouted, Reason: "Could not route to " + path + ", perhaps your object identifier is invalid?"}
}

func (c request) succeed(result, info any) {
	api.WriteJSON(c.w, http.StatusOK, api.Envelope{
		Success: true, Errors: []api.EnvelopeError{}, Messages: []struct{}{}, Result: result, ResultInfo: info,
	})
}

func (c request) fail(op string, err error) {
	e := api.PrepareError(c.w, c.r, c.Report, err)
	message := e.Reason
	if op != "" {
		message = fmt.Sprintf("%s: '%s'", op, message)
	}
	api.WriteJSON(c.w, e.Status, api.ErrorEnvelope(e.Code, message))
}

// readJSON decodes a body of at most limit bytes. Its error shows shape to the client.
func (c request) readJSON(limit int64, body any, shape string) error {
	data, release, err := c.ReadBody(c.r, limit)
	if err != nil {
		return err
	}
	defer release()
	if json.Unmarshal(data, body) != nil {
		return api.Invalid("the body must be JSON: %s", shape)
	}
	return nil
}
