package api

import (
	"net/http"
	"time"
)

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
