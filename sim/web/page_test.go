package web

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

const engine = "\x00asm and the rest of the engine"

// testSite returns a small site. The real one has no engine unless 'make engine' has run.
func testSite(t *testing.T, withEngine bool) site {
	t.Helper()
	files := fstest.MapFS{
		"index.html":  {Data: []byte(`<body data-features="lessons offline">`)},
		"report.html": {Data: []byte("a template")},
	}
	if withEngine {
		compressed, err := compress([]byte(engine))
		if err != nil {
			t.Fatal(err)
		}
		files["engine.wasm.gz"] = &fstest.MapFile{Data: compressed}
		files["lessons.json"] = &fstest.MapFile{Data: []byte(`["built in"]`)}
	}
	return newSite(files)
}

// get requests a path, with headers given as names and values.
func get(h http.Handler, path string, headers ...string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	h.ServeHTTP(w, r)
	return w
}

func TestEngineIsCompressedAndCacheable(t *testing.T) {
	h := testSite(t, true).handler(Cluster)
	tags := map[string]string{}
	for accept, want := range map[string]string{"gzip, deflate, br": "gzip", "br, GZIP;q=0.5": "gzip", "": "", "br": "", "gzip; q=0": ""} {
		w := get(h, "/engine.wasm", "Accept-Encoding", accept)
		body := w.Body.Bytes()
		header := w.Header()
		if want == "gzip" {
			body, _ = decompress(body) // the comparison below fails after an error
		}
		if string(body) != engine || header.Get("Content-Encoding") != want || header.Get("Content-Type") != "application/wasm" ||
			header.Get("Vary") != "Accept-Encoding" || strings.Contains(header.Get("Cache-Control"), "no-store") {
			t.Errorf("Accept-Encoding %q: got %q with %v, want the cacheable engine with the encoding %q", accept, body, header, want)
		}
		tags[want] = header.Get("ETag")
		again := get(h, "/engine.wasm", "Accept-Encoding", accept, "If-None-Match", tags[want])
		if again.Code != http.StatusNotModified || again.Body.Len() > 0 || again.Header().Get("Vary") != "Accept-Encoding" {
			t.Errorf("Accept-Encoding %q: the second request got %d with %v, want 304", accept, again.Code, again.Header())
		}
	}
	if tags[""] == tags["gzip"] {
		t.Errorf("both encodings have the ETag %s", tags[""])
	}
	if a, b := get(h, "/"), get(testSite(t, true).handler(Node), "/"); a.Header().Get("ETag") == b.Header().Get("ETag") {
		t.Error("pages with different features have the same ETag")
	}
}

func TestLengthMatchesTheBody(t *testing.T) {
	h := testSite(t, true).handler(Cluster)
	for _, c := range []struct {
		header, value string
		status        int
	}{
		{"Range", "bytes=1-3", http.StatusPartialContent},
		{"Range", "bytes=9999-", http.StatusRequestedRangeNotSatisfiable},
		{"If-Match", `"older"`, http.StatusPreconditionFailed},
		{"If-None-Match", `"older"`, http.StatusOK},
	} {
		w := get(h, "/engine.wasm", "Accept-Encoding", "gzip", c.header, c.value)
		if length := w.Header().Get("Content-Length"); w.Code != c.status || (length != "" && length != strconv.Itoa(w.Body.Len())) {
			t.Errorf("%s %s: got status %d and %d bytes with the length %q, want status %d",
				c.header, c.value, w.Code, w.Body.Len(), length, c.status)
		}
	}
}

func TestOnlyThePreviewMayBeFramed(t *testing.T) {
	forbids := func(h http.Handler) bool {
		return strings.Contains(get(h, "/?embed").Header().Get("Content-Security-Policy"), "frame-ancestors 'none'")
	}
	for _, host := range []Host{Cluster, Node, ChaosNode} {
		if !forbids(Handler(host)) {
			t.Errorf("the host %q may be framed", host)
		}
	}
	if h, err := testSite(t, true).preview(nil); err != nil || forbids(h) {
		t.Errorf("the preview may not be framed (error: %v)", err)
	}
}

func TestPreviewFollowsTheDraft(t *testing.T) {
	draft := Draft{Version: "1", Lessons: []byte(`["first"]`)}
	h, err := testSite(t, true).preview(func() Draft { return draft })
	if err != nil {
		t.Fatal(err)
	}
	tag := get(h, "/lessons.json").Header().Get("ETag")
	draft = Draft{Version: "2", Error: "a mistake", Lessons: []byte(`["second"]`)}
	for path, want := range map[string]string{
		"/":             `"lessons preview"`,
		"/lessons.json": "second",
		"/draft.json":   `{"version":"2","error":"a mistake"}`,
	} {
		if got := get(h, path, "If-None-Match", tag).Body.String(); !strings.Contains(got, want) {
			t.Errorf("%s is %q, want %s in it", path, got, want)
		}
	}
}

func TestExport(t *testing.T) {
	files, err := testSite(t, true).export([]byte(`["mine"]`))
	want := map[string]string{"index.html": `<body data-features="lessons offline">`, "engine.wasm": engine, "lessons.json": `["mine"]`}
	if err != nil || len(files) != 2*len(want) {
		t.Fatalf("got %d files and the error %v, want %d files", len(files), err, 2*len(want))
	}
	for name, text := range want {
		if unpacked, err := decompress(files[name+".gz"]); err != nil || string(unpacked) != text || string(files[name]) != text {
			t.Errorf("%s is %q, and %q with gzip (error: %v), want %q", name, files[name], unpacked, err, text)
		}
	}
}

func TestWithoutEngine(t *testing.T) {
	s := testSite(t, false)
	_, errPreview := s.preview(nil)
	_, errExport := s.export(nil)
	if !errors.Is(errPreview, ErrNoEngine) || !errors.Is(errExport, ErrNoEngine) {
		t.Errorf("got the errors %v and %v, want ErrNoEngine", errPreview, errExport)
	}
	if page := get(s.handler(Node), "/").Body.String(); !strings.Contains(page, `"live"`) {
		t.Errorf("the page is %q, want only the feature live", page)
	}
}

// A node reserves no more memory for a request for a file than for any other, so serving one must not copy it.
func TestRequestsShareOneCopyOfAFile(t *testing.T) {
	s := newSite(fstest.MapFS{"app.js": {Data: make([]byte, 2<<20)}})
	for _, encoding := range []string{"", "gzip"} {
		get(s, "/app.js", "Accept-Encoding", encoding)
		w := new(httptest.ResponseRecorder) // it discards the body
		r := httptest.NewRequest(http.MethodGet, "/app.js", nil)
		r.Header.Set("Accept-Encoding", encoding)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.ServeHTTP(w, r)
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; w.Code != http.StatusOK || used > 256<<10 {
			t.Errorf("with the encoding %q, the second request has the status %d and allocates %d bytes, want 200 and no copy",
				encoding, w.Code, used)
		}
	}
}
