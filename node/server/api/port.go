package api

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"hearsay/node/kv"
	"hearsay/node/kv/profile"
)

// ClientPort returns a handler that routes requests to the two front ends. It rejects bodies that
// are too long. It does not use http.ServeMux, which would redirect keys that contain "//" or "..".
func ClientPort(rest, binding http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > maxDiscard {
			reason := fmt.Sprintf("A body of %d bytes is too long. A value may have at most %d bytes.", r.ContentLength, kv.MaxValue)
			WriteJSON(w, http.StatusRequestEntityTooLarge, ErrorEnvelope(kv.CodeInvalid, reason))
			return
		}
		switch {
		case forBinding(r):
			binding.ServeHTTP(w, r)
		case forREST(r):
			rest.ServeHTTP(w, r)
		default:
			http.Error(w, "No namespace: name one in the header "+HeaderNamespace+", or use the REST API below /client/v4/",
				http.StatusNotFound)
		}
	})
}

// ForClientPort reports whether r is a request for the binding protocol or the REST API.
func ForClientPort(r *http.Request) bool { return forBinding(r) || forREST(r) }

func forBinding(r *http.Request) bool {
	const prefix = "/mf/"
	if NamespaceOf(r) != "" {
		return true
	}
	// Path is checked first, because escaping is slow.
	return strings.HasPrefix(r.URL.Path, prefix) && strings.HasPrefix(r.URL.EscapedPath(), prefix)
}

func forREST(r *http.Request) bool { return strings.HasPrefix(r.URL.EscapedPath(), "/client/v4/") }

// Identify wraps h to add the node's name, its region and the cluster's profile to every response.
func Identify(b Backend, h http.Handler) http.Handler {
	region := []string{b.Identity().Region}
	name := []string{b.Identity().Name}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()[headerRegion] = region
		w.Header()[headerNode] = name
		b.Profiles().SetHeader(w.Header(), profile.Cluster)
		h.ServeHTTP(w, r)
	})
}

// RequestLabels describe a completed client request. Each field has only a few possible values, so
// that it can be used as a metric label.
type RequestLabels struct {
	API    string // binding, rest, probe or other
	Method string // GET, PUT, POST, DELETE or other
	Status int
}

// Measure wraps the handler of a client port to call done after each request.
func Measure(port http.Handler, done func(r *http.Request, labels RequestLabels, took time.Duration)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		response := &statusWriter{ResponseWriter: w, status: http.StatusOK}
		port.ServeHTTP(response, r)
		labels := RequestLabels{API: "other", Method: "other", Status: response.status}
		switch {
		case IsWriteProbe(r):
			labels.API = "probe"
		case forBinding(r):
			labels.API = "binding"
		case forREST(r):
			labels.API = "rest"
		}
		switch r.Method {
		case http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete:
			labels.Method = r.Method
		}
		done(r, labels, time.Since(start))
	})
}

// A statusWriter records the status of a response.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the underlying writer.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
