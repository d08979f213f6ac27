package api_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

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
		if err := json.Unmarshal(body, &env); err != nil || env.Success || len(env.Errors) != 1 || env.Errors[0].Code != 7 {
			t.Errorf("WriteError(%q) sends the body %s, want an envelope", tt.reason, body)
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
		{fmt.Errorf("no room: %w", api.ErrOverloaded), 503, false},
		{api.ErrStopped, 503, false},
		{node.ErrNotReady, 503, false},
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

func TestClientPort(t *testing.T) {
	respondWith := func(name string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) })
	}
	h := api.ClientPort(respondWith("rest"), respondWith("binding"))
	tests := []struct{ path, namespace, want string }{
		{"/client/v4/accounts/a/storage/kv/namespaces/i/values/a//../b", "", "rest"},
		{"/mf/n", "", "binding"},
		{"/k", "n", "binding"},
		{"/client/v4/k", "n", "binding"},
		{"/k", "", "No namespace: name one in the header X-KV-Namespace, or use the REST API below /client/v4/\n"},
	}
	for _, tt := range tests {
		r := httptest.NewRequest("GET", tt.path, nil)
		if tt.namespace != "" {
			r.Header.Set(api.HeaderNamespace, tt.namespace)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Body.String(); got != tt.want {
			t.Errorf("%s in namespace %q goes to %q, want %q", tt.path, tt.namespace, got, tt.want)
		}
	}
}

// TestClientPortRefusesEndlessBodies announces a body of 1 TB and sends one byte of it.
func TestClientPortRefusesEndlessBodies(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	srv := httptest.NewServer(api.ClientPort(handler, handler))
	defer srv.Close()
	for _, path := range []string{"/client/v4/accounts/a/storage/kv/namespaces/i/values/k", "/mf/n"} {
		conn, err := net.Dial("tcp", srv.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(5 * time.Second))
		fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000000000\r\n\r\nv", path)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("PUT %s of 1 TB: %v, want a response at once", path, err)
		}
		body, err := io.ReadAll(resp.Body)
		const want = `{"code":10012,"message":"A body of 1000000000000 bytes is too long. A value may have at most 26214400 bytes."}`
		if resp.StatusCode != 413 || !strings.Contains(string(body), want) {
			t.Errorf("PUT %s of 1 TB = %s %s, %v, want 413 and %s", path, resp.Status, body, err, want)
		}
	}
}

func writeBulk(format api.BulkFormat, found []kv.Found) string {
	w := httptest.NewRecorder()
	format.Write(api.NewStream(w, httptest.NewRequest("GET", "/", nil), 200), found)
	return w.Body.String()
}

// A pieceRecorder is a response writer that records the size of its largest write.
type pieceRecorder struct {
	*httptest.ResponseRecorder
	longest int
}

func (p *pieceRecorder) Write(b []byte) (int, error) {
	p.longest = max(p.longest, len(b))
	return p.ResponseRecorder.Write(b)
}

// TestBulkFormatIsWrittenInPieces uses characters that straddle the boundaries
// of pieces, and a value that is not valid UTF-8.
func TestBulkFormatIsWrittenInPieces(t *testing.T) {
	for _, value := range []string{
		strings.Repeat("abc", 1<<17), strings.Repeat("é", 1<<17), "a" + strings.Repeat("é", 1<<17), strings.Repeat("語", 1<<17),
		"a" + strings.Repeat("\U0001F980", 1<<17), "ab" + strings.Repeat("\U0001F980", 1<<17), "abc" + strings.Repeat("\U0001F980", 1<<17),
		strings.Repeat("\x80", 1<<18), strings.Repeat("\xff", 1<<18), strings.Repeat("\xf0\x9f\xa4", 1<<17),
	} {
		w := &pieceRecorder{ResponseRecorder: httptest.NewRecorder()}
		found := []kv.Found{{Key: "k", Entry: &store.Entry{Value: []byte(value)}}}
		api.BulkFormat{}.Write(api.NewStream(w, httptest.NewRequest("GET", "/", nil), 200), found)
		var got map[string]string
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		want := string(kv.DecodeText([]byte(value)))
		if got["k"] != want || w.longest >= 64<<10 {
			t.Errorf("%d bytes from %q on: got %d in pieces of up to %d, want all in pieces below 64 KiB",
				len(value), value[:8], len(got["k"]), w.longest)
		}
	}
}

func TestBulkFormat(t *testing.T) {
	found := []kv.Found{
		{Key: "<\x00é\"", Entry: &store.Entry{Value: []byte("a\xffb"), Metadata: []byte(`{"m":"é"}`), Expires: 9}},
		{Key: "absent"},
		{Key: "42", Entry: &store.Entry{}},
	}
	tests := []struct {
		format api.BulkFormat
		want   string
	}{
		{format: api.BulkFormat{}, want: `{"<\u0000é\"":"a` + "\ufffd" + `b","absent":null,"42":""}`},
		{
			format: api.BulkFormat{Metadata: true},
			want:   `{"<\u0000é\"":{"value":"a` + "\ufffd" + `b","metadata":{"m":"é"}},"absent":null,"42":{"value":"","metadata":null}}`,
		},
		{
			format: api.BulkFormat{Metadata: true, Expiration: true},
			want: `{"<\u0000é\"":{"value":"a` + "\ufffd" + `b","metadata":{"m":"é"},"expiration":9},` +
				`"absent":null,"42":{"value":"","metadata":null}}`,
		},
	}
	for _, tt := range tests {
		// The replacement character may be escaped or not: both mean the same.
		got := strings.ReplaceAll(writeBulk(tt.format, found), `\ufffd`, "\ufffd")
		if got != tt.want {
			t.Errorf("%+v writes %s, want %s", tt.format, got, tt.want)
		}
	}
	object := []kv.Found{{Key: "j", Entry: &store.Entry{Value: []byte(`{"a":[1,2]}`)}}}
	if got, want := writeBulk(api.BulkFormat{JSON: true}, object), `{"j":{"a":[1,2]}}`; got != want {
		t.Errorf("JSON is written as %s, want %s", got, want)
	}
}
