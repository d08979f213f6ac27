package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/profile"
)

// An Envelope is any answer of the REST API except a value.
type Envelope struct {
	Success    bool            `json:"success"`
	Errors     []EnvelopeError `json:"errors"`
	Messages   []struct{}      `json:"messages"`
	Result     any             `json:"result"`
	ResultInfo any             `json:"result_info,omitempty"`
}

// An EnvelopeError is an error in an Envelope.
type EnvelopeError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

// ErrorEnvelope returns a failed answer.
func ErrorEnvelope(code int, message string) Envelope {
	return Envelope{Errors: []EnvelopeError{{Code: code, Message: message}}, Messages: []struct{}{}}
}

// WriteJSON answers with v.
func WriteJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	// Only the connection can fail, and a lost client needs no error.
	_ = json.NewEncoder(w).Encode(v)
}

// codeInternal is for errors that are not the request's fault. It is ours: the service
// publishes none.
const codeInternal = 10001

// PrepareError returns the client's error for err. It first reads the rest of the body, because
// many clients read no answer before they have sent everything. Internal errors go to report,
// which may be nil.
func PrepareError(w http.ResponseWriter, r *http.Request, report func(*http.Request, error), err error) *kv.Error {
	// If this fails, the client reads no answer anyway.
	_, _ = discardRest(r.Body)
	e := toKVError(err)
	if e.Status == http.StatusServiceUnavailable || errors.Is(err, node.ErrTooSoon) {
		w.Header().Set("Retry-After", "1")
	}
	if e.Status == http.StatusInternalServerError && report != nil {
		report(r, err)
	}
	return e
}

func toKVError(err error) *kv.Error {
	var e *kv.Error
	var unconfirmed *node.UnconfirmedError
	switch {
	case errors.As(err, &e):
		return e
	case errors.As(err, &unconfirmed):
		return &kv.Error{Status: http.StatusGatewayTimeout, Code: codeInternal, Reason: fmt.Sprintf(
			"The write did not reach the level %v in time, but it may still take effect. Please repeat the same request, with the same Hearsay-Request if it had one, at this node or another one.", unconfirmed.Required)}
	case errors.Is(err, node.ErrRequestReused):
		return &kv.Error{Status: http.StatusUnprocessableEntity, Code: kv.CodeInvalid, Reason: "The id in " + headerRequest +
			" was already used for a different write to this key, so nothing was written. Please use a new id for each write."}
	case errors.Is(err, node.ErrTooSoon):
		return &kv.Error{Status: 429, Code: kv.CodeInvalid, Reason: http.StatusText(429)}
	case errors.As(err, new(profile.QuotaError)):
		return &kv.Error{Status: 429, Code: kv.CodeQuota, Reason: "your account has reached the free usage limit for this operation for today"}
	case errors.Is(err, ErrOverloaded):
		return unavailable("The node is overloaded. Please try again.")
	case errors.Is(err, node.ErrBookmarkAhead):
		return bookmarkError(err, 0)
	case errors.Is(err, node.ErrLeft):
		return unavailable("The node is %s. Please ask another one.", strings.TrimPrefix(err.Error(), "node: "))
	case errors.Is(err, node.ErrNotReady):
		return unavailable("The node is %s. Please try again, or another one.", strings.TrimPrefix(err.Error(), "node: "))
	case errors.Is(err, ErrStopped):
		return unavailable("The node is stopping. Please try again.")
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return unavailable("The request was not answered in time. Please try again.")
	}
	return &kv.Error{Status: 500, Code: codeInternal, Reason: http.StatusText(500)}
}

// ForWorker returns err in the wording that a Worker gets, which differs from that of the REST API
// for an exhausted quota.
func ForWorker(err error) error {
	if quota, ok := errors.AsType[profile.QuotaError](err); ok {
		return &kv.Error{Status: 429, Code: kv.CodeQuota, Reason: quota.Error()}
	}
	return err
}

// Invalid returns the error for a malformed request.
func Invalid(format string, args ...any) error {
	return &kv.Error{Status: 400, Code: kv.CodeInvalid, Reason: fmt.Sprintf(format, args...)}
}

func unavailable(format string, args ...any) *kv.Error {
	return &kv.Error{Status: 503, Code: codeInternal, Reason: fmt.Sprintf(format, args...)}
}

// WriteError puts the reason of e into the status line, because a Worker sees no other part.
// Because net/http only sends standard phrases, WriteError hijacks and closes the connection.
func WriteError(w http.ResponseWriter, e *kv.Error) {
	reason := reasonPhrase(e.Reason)
	body, err := json.Marshal(ErrorEnvelope(e.Code, e.Reason))
	if err != nil {
		panic("api: encode an envelope as JSON: " + err.Error())
	}
	w.Header().Set("Content-Type", "application/json")
	var conn net.Conn
	if reason != http.StatusText(e.Status) {
		conn, _, err = http.NewResponseController(w).Hijack() // fails for HTTP/2, which has no phrases
	}
	if conn == nil || err != nil {
		w.WriteHeader(e.Status)
		_, _ = w.Write(body)
		return
	}
	defer conn.Close()
	if measured, ok := w.(*statusWriter); ok {
		measured.status = e.Status
	}
	var head strings.Builder
	fmt.Fprintf(&head, "HTTP/1.1 %03d %s\r\n", e.Status, reason)
	w.Header().Set("Connection", "close")
	w.Header().Set("Content-Length", fmt.Sprint(len(body)))
	_ = w.Header().Write(&head) // never fails
	head.WriteString("\r\n")
	_ = conn.SetWriteDeadline(time.Now().Add(errorTimeout))
	_, _ = conn.Write(append([]byte(head.String()), body...))
}

const (
	errorTimeout = 5 * time.Second
	// maxPhrase is in bytes. A phrase may quote the request.
	maxPhrase = 1024
)

// reasonPhrase returns printable ASCII on one line: workerd drops other phrases.
func reasonPhrase(reason string) string {
	safe := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, reason)
	return safe[:min(len(safe), maxPhrase)]
}
