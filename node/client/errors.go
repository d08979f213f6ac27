package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/security/secret"
)

// An [*Error] matches these sentinels under [errors.Is].
var (
	// ErrNotFound means that the node has no value for the key. Another node may have one.
	ErrNotFound = errors.New("key not found")
	// ErrNoNamespace means that the node has no such namespace.
	ErrNoNamespace = errors.New("no such namespace")
	// ErrUnavailable means that the node cannot serve the request now, for example because it is
	// starting or lacks writes that the session has seen. Retry later or at another node.
	ErrUnavailable = errors.New("node unavailable")
	// ErrUnconfirmed means that a write did not reach its Level in time. It may still take effect.
	ErrUnconfirmed = errors.New("write not confirmed")
	// ErrBookmarkLost means that the cluster can never satisfy the session's bookmark, for example
	// after a recovery. Start a new Session.
	ErrBookmarkLost = errors.New("bookmark lost")
	// ErrRateLimited means that the request exceeded a rate limit or a daily quota.
	ErrRateLimited = errors.New("rate limited")
	// ErrUnauthenticated means that the node requires a token, and the request had none or an
	// unknown one.
	ErrUnauthenticated = errors.New("no valid token")
	// ErrForbidden means that the token lacks a scope, or is limited to other namespaces.
	ErrForbidden = errors.New("the token does not allow the request")
	// ErrWrongEndpoint means that the response is not part of the expected API, which usually
	// points to a wrong address or to a proxy's error page.
	ErrWrongEndpoint = errors.New("wrong endpoint")
)

// An Endpoint is the kind of server that a request is meant for. Its value is a phrase for
// messages.
type Endpoint string

// The kinds of servers.
const (
	ClientPort    Endpoint = "the client port of a node"
	AdminPort     Endpoint = "the admin port of a node"
	MonitorPort   Endpoint = "the monitor port of a node"
	CloudflareAPI Endpoint = "the Workers KV API"
)

// An Error is a response that reports a failure, or that is not part of the expected API.
type Error struct {
	URL      string // base URL of the server
	Endpoint Endpoint
	Status   int // HTTP status code
	// Code is the Workers KV error code, such as kv.CodeKeyNotFound. Most errors of an admin port
	// have none.
	Code int
	// Message is the server's explanation. It is empty if the response is not part of the expected
	// API.
	Message string
	// Cause is why a node has refused the request, if the response names a cause that this client
	// knows.
	Cause node.Refusal
	// RetryAfter is how long the server asks the client to wait, or 0.
	RetryAfter time.Duration
}

func (e *Error) Error() string {
	switch {
	case e.Message == "":
		return fmt.Sprintf("%s is not %s (it responded %d %s)", e.URL, e.Endpoint, e.Status, http.StatusText(e.Status))
	case e.Endpoint == ClientPort:
		return fmt.Sprintf("%s (code %d)", e.Message, e.Code)
	}
	return e.URL + ": " + e.Message
}

// Is reports whether target is the sentinel for e.
func (e *Error) Is(target error) bool {
	if e.Message == "" {
		return target == ErrWrongEndpoint
	}
	switch target {
	case ErrNotFound:
		return e.Code == kv.CodeKeyNotFound
	case ErrNoNamespace:
		return e.Code == kv.CodeNamespaceNotFound
	case ErrUnauthenticated:
		return e.Status == http.StatusUnauthorized
	case ErrForbidden:
		return e.Status == http.StatusForbidden && e.Code == kv.CodeAuthentication
	case ErrUnavailable:
		return e.Status == http.StatusServiceUnavailable
	case ErrUnconfirmed:
		return e.Status == http.StatusGatewayTimeout
	case ErrBookmarkLost:
		return e.Status == http.StatusPreconditionFailed
	case ErrRateLimited:
		return e.Status == http.StatusTooManyRequests
	}
	return false
}

// RefusalOf returns the cause of an error from a request to a node. For a response that names none,
// such as one to an invalid request, that is its message.
func RefusalOf(err error) node.Refusal {
	if e, ok := errors.AsType[*Error](err); ok && e.Message != "" {
		return cmp.Or(e.Cause, node.Refusal(e.Message))
	}
	e, ok := errors.AsType[*NoResponseError](err)
	switch {
	case !ok:
		return node.RefusalOf(err)
	case errors.Is(err, context.DeadlineExceeded):
		return node.ErrNoResponse
	case !e.Sent:
		return node.ErrDown
	}
	return node.ErrConnectionLost
}

// A NoResponseError means that the connection failed, or that no complete response arrived in time.
type NoResponseError struct {
	URL      string // base URL of the server
	Endpoint Endpoint
	// Sent is false if the request never got a connection, for example because the TLS handshake
	// failed, so that it certainly had no effect.
	Sent bool
	// Write is true if the request writes to the store.
	Write bool
	// Err is the cause. After a timeout it matches context.DeadlineExceeded.
	Err error
}

func (e *NoResponseError) Error() string {
	text := fmt.Sprintf("no response from %s: %v", e.URL, e.Err)
	if e.Sent && e.Write {
		text += "; the write may still take effect"
	}
	return text
}

func (e *NoResponseError) Unwrap() error { return e.Err }

// noResponse wraps an error of the HTTP client.
func (r *request) noResponse(err error, sent bool) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // drop the URL, because NoResponseError already names the server
	}
	return &NoResponseError{URL: r.base, Endpoint: r.endpoint, Sent: sent, Write: r.write, Err: err}
}

// failure returns the Error for resp. An empty message means that resp is not part of the API.
func (r *request) failure(resp *http.Response, code int, message string) *Error {
	retrySeconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // 0 if absent
	return &Error{
		URL:        r.base,
		Endpoint:   r.endpoint,
		Status:     resp.StatusCode,
		Code:       code,
		Message:    secret.Redact(message), // a proxy may quote the request's token
		Cause:      node.RefusalWithCode(resp.Header.Get("Hearsay-Refusal")),
		RetryAfter: time.Duration(retrySeconds) * time.Second,
	}
}
