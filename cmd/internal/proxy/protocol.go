package proxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/binding"
	"hearsay/node/server/rest"
	"hearsay/sim/application"
	"hearsay/store"
)

// parseRequest returns what r asks for, in either protocol. It reads only the URL and the headers.
func parseRequest(r *http.Request) application.Request {
	call := application.Request{Op: application.Other, Session: r.Header.Get(application.HeaderSession)}
	inner, namespace, err := binding.Unwrap(r)
	if err != nil {
		return call
	}
	call.Session = cmp.Or(inner.Header.Get(application.HeaderSession), call.Session)
	var resource string
	if namespace != "" {
		resource, call.Key = bindingResource(inner)
	} else {
		namespace, resource, call.Key = rest.Resource(r)
	}
	call.Namespace = namespace
	switch r.Method + " " + resource {
	case "GET values/{key}", "GET metadata/{key}":
		call.Op = application.Get
	case "PUT values/{key}":
		query, _ := api.Query(inner) // the node rejects a malformed query
		call.Op, call.Expires = application.Put, query.Has("expiration") || query.Has("expiration_ttl")
	case "DELETE values/{key}":
		call.Op = application.Delete
	case "GET keys":
		call.Op = application.List
	case "POST bulk/get":
		call.Op = application.BulkGet
	case "PUT bulk", "DELETE bulk", "POST bulk/delete":
		call.Op = application.BulkWrite
	}
	return call
}

// bindingResource is like rest.Resource, for a request of the binding protocol.
func bindingResource(r *http.Request) (resource, key string) {
	path := strings.TrimPrefix(r.URL.EscapedPath(), "/")
	key, err := url.PathUnescape(path)
	switch {
	case err != nil:
		return "", ""
	case path == "":
		return "keys", ""
	case path == "bulk/get" && r.Method == http.MethodPost:
		return path, ""
	}
	return "values/{key}", key
}

// maxErrorBody is how much of an error response is read to find its code and message, in bytes.
const maxErrorBody = 64 << 10

// parseResponse fills in the result of call from resp, whose body remains readable. It returns the
// node's error if the call did not succeed. A get of a missing key succeeds.
func parseResponse(call *application.Request, resp *http.Response) *kv.Error {
	if resp.StatusCode >= http.StatusBadRequest {
		if refusal := parseError(resp); call.Op != application.Get || refusal.Code != kv.CodeKeyNotFound {
			return refusal
		}
	}
	call.Version, _ = store.ParseVersion(resp.Header.Get(api.HeaderVersion)) // many responses have none
	call.Found = call.Op == application.Get && resp.StatusCode == http.StatusOK
	level := resp.Header.Get("Hearsay-Consistency")
	call.Region = level == "region" || level == "all"
	if staleness, err := time.ParseDuration(resp.Header.Get("Hearsay-Staleness") + "s"); err == nil {
		call.Staleness = staleness + time.Millisecond // the node rounded the value
	}
	return nil
}

func parseError(resp *http.Response) *kv.Error {
	head, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody)) // the client gets the same error when it reads the rest
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), resp.Body), resp.Body}
	return ParseError(resp.StatusCode, head)
}

// ParseError returns the error in the body of a response that has the given status. Both protocols
// use the same envelope.
func ParseError(status int, body []byte) *kv.Error {
	var envelope api.Envelope
	if json.Unmarshal(body, &envelope) != nil || len(envelope.Errors) == 0 {
		return &kv.Error{Status: status, Reason: http.StatusText(status)}
	}
	return &kv.Error{Status: status, Code: envelope.Errors[0].Code, Reason: envelope.Errors[0].Message}
}

// hasOwnReason reports whether the status line of resp has the message of an error, as in the binding
// protocol. Forward cannot pass such a line on, but api.WriteError can write it again.
func hasOwnReason(resp *http.Response) bool {
	return resp.Status != fmt.Sprint(resp.StatusCode, " ", http.StatusText(resp.StatusCode))
}
