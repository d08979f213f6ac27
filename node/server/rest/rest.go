// Package rest implements the Workers KV part of Cloudflare's REST API under /client/v4/, for
// wrangler and the official client libraries. The cluster appears as a single account, and accepts
// any account ID.
package rest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/auth"
)

// New returns a handler that serves the REST API for b.
func New(b api.Backend, opt api.Options) http.Handler {
	return api.Identify(b, &handler{api.NewFrontend(b, opt)})
}

type handler struct{ *api.Frontend }

// A route is the parsed path of a request.
type route struct {
	pattern   string // key in endpoints
	namespace string // namespace ID
	key       string
}

// A request bundles an HTTP request with its parsed route and its response writer.
type request struct {
	*api.Frontend
	route
	w http.ResponseWriter
	r *http.Request
}

// checkNamespace is an api.Namespace. It returns the route's namespace ID, or an error if there is
// no such live namespace or the token does not cover it.
func (req request) checkNamespace(v *kv.View) (id string, err error) {
	if err := auth.CheckNamespace(req.r, v, req.namespace); err != nil {
		return "", err
	}
	req.Backend.Profiles().SetHeader(req.w.Header(), req.namespace)
	return req.namespace, nil
}

// An endpoint handles one method on one path. serve returns the result to put in the envelope, or
// an error. op is the prefix that Cloudflare puts on the endpoint's error messages, if any.
type endpoint struct {
	rule  auth.Rule
	op    string
	serve func(request) (result any, err error)
}

// A paged result is one page of a list, with its result_info.
type paged struct {
	count int
	item  func(i int) any
	info  any
}

// responded is the result of an endpoint that has already written its response.
type responded struct{}

const (
	namespacesPath     = "/accounts/{account}/storage/kv/namespaces"
	clusterProfilePath = "/accounts/{account}/storage/kv/profile"
)

// Fixed responses for the account endpoints, which clients call before they access namespaces. They
// are the same for every valid token.
const (
	account    = `{"id":"local","name":"local"}`
	membership = `{"id":"local","status":"accepted","account":` + account + `,"roles":[]}`
	user       = `{"id":"local","email":"local@localhost"}`
	token      = `{"id":"local","status":"active"}`
)

// always returns an endpoint function with a fixed result.
func always(result string) func(request) (any, error) {
	return func(request) (any, error) { return json.RawMessage(result), nil }
}

// listOf returns an endpoint function whose result is a list of one fixed item.
func listOf(item string) func(request) (any, error) {
	return func(req request) (any, error) {
		q, err := api.Query(req.r)
		if err != nil {
			return nil, err
		}
		return paginate(q, 1, func(int) json.RawMessage { return json.RawMessage(item) })
	}
}

// endpoints is the routing table, indexed by the path below /client/v4 and then by method.
var endpoints = map[string]map[string]endpoint{
	"/memberships":        {"GET": {rule: auth.NeedToken, serve: listOf(membership)}},
	"/accounts":           {"GET": {rule: auth.NeedToken, serve: listOf(account)}},
	"/user":               {"GET": {rule: auth.NeedToken, serve: always(user)}},
	"/user/tokens/verify": {"GET": {rule: auth.NeedToken, serve: always(token)}},
	namespacesPath: {
		"GET":  {rule: auth.NeedReadOrWrite, op: "list namespaces", serve: request.listNamespaces},
		"POST": {rule: auth.NeedWrite, serve: request.createNamespace},
	},
	namespacesPath + "/{id}": {
		"GET":    {rule: auth.NeedReadOrWrite, op: "get namespace", serve: request.getNamespace},
		"PUT":    {rule: auth.NeedWriteAll, serve: request.renameNamespace},
		"DELETE": {rule: auth.NeedWriteAll, serve: request.deleteNamespace},
	},
	namespacesPath + "/{id}/keys": {
		"GET": {rule: auth.NeedRead, op: "list keys", serve: request.listKeys},
	},
	namespacesPath + "/{id}/values/{key}": {
		"GET":    {rule: auth.NeedRead, op: "get", serve: request.getValue},
		"PUT":    {rule: auth.NeedWrite, op: "put", serve: request.putValue},
		"DELETE": {rule: auth.NeedWrite, op: "remove key", serve: request.deleteValue},
	},
	namespacesPath + "/{id}/metadata/{key}": {
		"GET": {rule: auth.NeedRead, op: "get", serve: request.getMetadata},
	},
	namespacesPath + "/{id}/bulk": {
		"PUT":    {rule: auth.NeedWrite, op: "bulk put", serve: request.bulkPut},
		"DELETE": {rule: auth.NeedWrite, op: "bulk delete", serve: request.bulkDelete},
	},
	namespacesPath + "/{id}/bulk/delete": {
		"POST": {rule: auth.NeedWrite, op: "bulk delete", serve: request.bulkDelete},
	},
	namespacesPath + "/{id}/bulk/get": {
		"POST": {rule: auth.NeedRead, op: "bulk get keys", serve: request.bulkGet},
	},
	namespacesPath + "/{id}/profile": profileEndpoints,
	clusterProfilePath:               profileEndpoints,
}

// Routes returns the method and the path of every endpoint, such as "GET /client/v4/user".
func Routes() (routes []string) {
	for path, methods := range endpoints {
		for method := range methods {
			routes = append(routes, method+" /client/v4"+path)
		}
	}
	return routes
}

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	req := request{Frontend: h.Frontend, w: w, r: r}
	e, err := req.findEndpoint()
	if err != nil {
		req.fail("", err)
		return
	}
	result, err := e.serve(req)
	if err != nil {
		req.fail(e.op, err)
		return
	}
	switch result := result.(type) {
	case responded:
	case nil:
		w.Header().Set("Content-Type", "application/json")
		w.Write(emptySuccess)
	case paged:
		req.writePage(result)
	default:
		req.succeed(result)
	}
}

// findEndpoint parses the request's path into its route, and returns the matching endpoint if the
// request's token may use it.
func (req *request) findEndpoint() (e endpoint, err error) {
	if req.route, err = parseRoute(req.r.URL.EscapedPath()); err != nil {
		return e, err
	}
	if auth.TokenOf(req.r).Covers(req.namespace, "") { // otherwise the profile could reveal that the namespace exists
		req.Backend.Profiles().SetHeader(req.w.Header(), req.namespace)
	}
	methods := endpoints[req.pattern]
	if methods == nil {
		return e, &kv.Error{Status: http.StatusNotFound, Code: codeNoRoute, Reason: "No route for that URI"}
	}
	e, ok := methods[req.r.Method]
	if !ok {
		return e, &kv.Error{Status: http.StatusMethodNotAllowed, Code: codeMethod, Reason: "Method not allowed for this URI"}
	}
	return e, auth.Authorize(req.r, e.rule)
}

// Error codes of the REST API that are not specific to KV.
const (
	codeNoRoute   = 7000
	codeMisrouted = 7003
	codeMethod    = 10405
)

// parseRoute parses an escaped path. The key extends to the end of the path, because cloudflare-go
// does not escape slashes in keys.
func parseRoute(path string) (route, error) {
	below, ok := strings.CutPrefix(path, "/client/v4/accounts/")
	if !ok {
		return route{pattern: strings.TrimPrefix(path, "/client/v4")}, nil
	}
	accountID, below, _ := strings.Cut(below, "/")
	if below == "storage/kv/profile" {
		return route{pattern: clusterProfilePath}, nil
	}
	below, ok = strings.CutPrefix(below, "storage/kv/namespaces")
	switch {
	case !ok:
		return route{}, nil
	case accountID == "":
		return route{}, misrouted(path)
	case below == "" || below == "/":
		return route{pattern: namespacesPath}, nil
	case below[0] != '/':
		return route{}, nil
	}

	ns, below, more := strings.Cut(below[1:], "/")
	if ns == "" {
		return route{}, misrouted(path)
	}
	if !more {
		return route{pattern: namespacesPath + "/{id}", namespace: ns}, nil
	}
	kind, escaped, _ := strings.Cut(below, "/")
	if kind != "values" && kind != "metadata" {
		return route{pattern: namespacesPath + "/{id}/" + below, namespace: ns}, nil
	}
	key, err := url.PathUnescape(escaped)
	if err != nil {
		return route{}, api.Invalid("Could not URL-decode key name")
	}
	return route{pattern: namespacesPath + "/{id}/" + kind + "/{key}", namespace: ns, key: key}, nil
}

// misrouted returns the error for a path whose account ID or namespace ID is empty.
func misrouted(path string) error {
	return &kv.Error{
		Status: http.StatusBadRequest,
		Code:   codeMisrouted,
		Reason: "Could not route to " + path + ", perhaps your object identifier is invalid?",
	}
}

// successPrefix is the envelope of a successful response, up to its result.
const successPrefix = `{"success":true,"errors":[],"messages":[],"result":`

func (req request) succeed(result any) {
	api.WriteJSON(req.w, http.StatusOK, api.Envelope{Success: true, Errors: []api.EnvelopeError{}, Messages: []struct{}{}, Result: result})
}

func (req request) writePage(page paged) {
	s := api.NewStream(req.w, req.r, http.StatusOK)
	s.Literal(successPrefix)
	s.Array(page.count, page.item)
	s.Literal(`,"result_info":`)
	s.Value(page.info)
	s.Literal("}\n")
	s.Flush()
}

// emptySuccess is the body that succeed would write without a result. It is the response to every
// put and delete, so it is not encoded each time.
var emptySuccess = []byte(successPrefix + "null}\n")

func (req request) fail(op string, err error) {
	e := api.PrepareError(req.w, req.r, req.Report, err)
	message := e.Reason
	if op != "" && e.Code != kv.CodeAuthentication {
		message = fmt.Sprintf("%s: '%s'", op, message)
	}
	api.WriteJSON(req.w, e.Status, api.ErrorEnvelope(e.Code, message))
}

// readJSON decodes a JSON body of at most limit bytes into body. shape describes the expected JSON
// in the error message.
func (req request) readJSON(limit int64, body any, shape string) error {
	return api.ReadJSON(req.r, limit, body, func(error) error { return api.Invalid("the body must be JSON: %s", shape) })
}
