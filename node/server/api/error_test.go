package api_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

func TestWriteErrorSendsItsReasonAlone(t *testing.T) {
	tests := []struct{ reason, phrase string }{
		{"Key names must not be empty", "Key names must not be empty"},
		{"a\r\nSet-Cookie: b=c", "a??Set-Cookie: b=c"},
		{"é \x00 \x7f", "? ? ?"},
		{strings.Repeat("x", 2000), strings.Repeat("x", 1024)},
		{"", ""},
		{"Bad Request", "Bad Request"}, // the standard phrase
	}
	for _, tt := range tests {
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "1")
			api.WriteError(w, &kv.Error{Status: 400, Code: 7, Reason: tt.reason})
		}))
		resp, err := http.Get(srv.URL)
		if err != nil {
			t.Fatalf("get: %v", err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		srv.Close()
		if err != nil || strings.TrimSpace(resp.Status) != strings.TrimSpace("400 "+tt.phrase) {
			t.Errorf("WriteError(%q) answers %q, %v, want 400 %s", tt.reason, resp.Status, err, tt.phrase)
		}
		if resp.Header.Get("Retry-After") != "1" || resp.Header.Get("Set-Cookie") != "" {
			t.Errorf("WriteError(%q) sends the headers %v", tt.reason, resp.Header)
		}
		var env api.Envelope
		if err := json.Unmarshal(body, &env); err != nil {
			t.Fatalf("WriteError(%q) sends the body %s: %v", tt.reason, body, err)
		}
		if want := api.ErrorEnvelope(7, tt.reason); !reflect.DeepEqual(env, want) {
			t.Errorf("WriteError(%q) sends the envelope %+v, want %+v", tt.reason, env, want)
		}
	}
}

// Without access to the connection, only the body has the reason.
func TestWriteErrorWithoutConnection(t *testing.T) {
	w := httptest.NewRecorder()
	api.WriteError(w, &kv.Error{Status: 413, Reason: "too long"})
	if w.Code != 413 || !strings.Contains(w.Body.String(), "too long") {
		t.Errorf("WriteError responds with %d %s, want 413 with the reason", w.Code, w.Body)
	}
}

func TestPrepareError(t *testing.T) {
	tests := []struct {
		err      error
		status   int
		reported bool
	}{
		{fmt.Errorf("put: %w", &kv.Error{Status: 414}), 414, false},
		{fmt.Errorf("no room: %w", node.ErrOverloaded), 503, false},
		{node.ErrStopping, 503, false},
		{node.ErrNotReady, 503, false},
		{node.ErrClockJumped, 503, false},
		{context.Canceled, 503, false},
		{context.DeadlineExceeded, 503, false},
		{errors.New("disk on fire"), 500, true},
		{store.ErrClosed, 500, true},
	}
	for _, tt := range tests {
		body := strings.NewReader(strings.Repeat("x", 1000))
		r := httptest.NewRequest("PUT", "/", body)
		w := httptest.NewRecorder()
		var reported error
		e := api.PrepareError(w, r, func(_ *http.Request, err error) { reported = err }, tt.err)
		if e.Status != tt.status || (reported != nil) != tt.reported {
			t.Errorf("PrepareError(%v) = %d, reported %v, want %d, reported: %t", tt.err, e.Status, reported, tt.status, tt.reported)
		}
		if tt.status == 500 && strings.Contains(e.Reason, "disk") {
			t.Errorf("PrepareError(%v) tells the client %q", tt.err, e.Reason)
		}
		if got := w.Header().Get("Retry-After") != ""; got != (tt.status == 503) {
			t.Errorf("PrepareError(%v) sends Retry-After: %t", tt.err, got)
		}
		if body.Len() != 0 {
			t.Errorf("PrepareError(%v) left %d bytes of the body", tt.err, body.Len())
		}
	}
	if e := api.PrepareError(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil), nil, errors.New("x")); e.Status != 500 {
		t.Errorf("PrepareError without report = %d, want 500", e.Status)
	}
}
