package api

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"hearsay/node/kv"
	"hearsay/node/profile"
)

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

// Identify adds the node's name and region and the cluster's profile to the answers of h.
func Identify(b Backend, h http.Handler) http.Handler {
	region, name := []string{b.Identity().Region}, []string{b.Identity().Name}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()[headerRegion], w.Header()[headerNode] = region, name
		b.Profiles().SetHeader(w.Header(), profile.Cluster)
		h.ServeHTTP(w, r)
	})
}

// An Answered is a request of a client. Its fields have few values, so that they can label metrics.
type Answered struct {
	API    string // binding, rest or other
	Method string // GET, PUT, POST, DELETE or other
	Status int
}

// Measure calls done after each request to a client port.
func Measure(port http.Handler, done func(a Answered, took time.Duration)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start, answer := time.Now(), &statusWriter{w, http.StatusOK}
		port.ServeHTTP(answer, r)
		a := Answered{"other", "other", answer.status}
		switch {
		case forBinding(r):
			a.API = "binding"
		case forREST(r):
			a.API = "rest"
		}
		switch r.Method {
		case http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete:
			a.Method = r.Method
		}
		done(a, time.Since(start))
	})
}

type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap serves http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// A body needs minRate bytes a second on average, beside bodyGrace, and may take maxBody. A
// slower client would hold memory that others wait for. Only time that the node waits for the
// client counts.
const (
	minRate   = 64 << 10
	bodyGrace = 10 * time.Second
	maxBody   = 5 * time.Minute
)

// RequireBodyRate aborts the connection of r if its body is too slow. It replaces
// http.Server.ReadTimeout.
func RequireBodyRate(w http.ResponseWriter, r *http.Request) {
	conn := http.NewResponseController(w)
	if r.Body == nil || r.Body == http.NoBody {
		_ = conn.SetReadDeadline(time.Time{})
		return
	}
	r.Body = &ratedBody{ReadCloser: r.Body, conn: conn}
}

type ratedBody struct {
	io.ReadCloser
	conn   *http.ResponseController
	waited time.Duration
	read   int64
}

func (b *ratedBody) Read(p []byte) (int, error) {
	allowed := bodyGrace + time.Duration(b.read)*time.Second/minRate
	start := time.Now()
	// Some connections have no deadlines.
	_ = b.conn.SetReadDeadline(start.Add(min(allowed, maxBody) - b.waited))
	n, err := b.ReadCloser.Read(p)
	b.waited += time.Since(start)
	b.read += int64(n)
	if err == io.EOF {
		_ = b.conn.SetReadDeadline(time.Time{})
	}
	return n, err
}
