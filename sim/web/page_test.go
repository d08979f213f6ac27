package web

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	engine = "\x1f\x8b and the rest of the engine"
	script = "render(page)"
)

func decompress(data []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// testSite returns a small site. The real one has no engine unless 'make engine' has run.
func testSite(t *testing.T, withEngine bool) site {
	t.Helper()
	files := fstest.MapFS{
		"index.html":  {Data: []byte(`<body data-features="lessons offline">`)},
		"page.js":     {Data: []byte(script)},
		"report.html": {Data: []byte("a template")},
	}
	if withEngine {
		files["engine.wasm.gz"] = &fstest.MapFile{Data: []byte(engine)}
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

// Only the servers that add the routes of package webrun may show the tab.
func TestOtherServersOfferNoExperiments(t *testing.T) {
	s := testSite(t, true)
	preview, err := s.preview(func() Draft { return Draft{} })
	if err != nil {
		t.Fatal(err)
	}
	for name, h := range map[string]http.Handler{"a node": s.handler(Node), "worker dev": s.handler(Cluster), "the preview": preview} {
		if page := get(h, "/").Body.String(); strings.Contains(page, "experiments") {
			t.Errorf("%s serves %s, want no experiments", name, page)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/experiments/run/simulate/x", nil))
		if w.Code != http.StatusNotFound && w.Code != http.StatusMethodNotAllowed {
			t.Errorf("%s responds to a run with %d, want no such route", name, w.Code)
		}
	}
}

func TestEngineIsNotCompressedTwice(t *testing.T) {
	w := get(testSite(t, true).handler(Cluster), "/engine.wasm.gz", "Accept-Encoding", "gzip")
	if got := w.Body.String(); got != engine || w.Header().Get("Content-Encoding") != "" {
		t.Errorf("got %q with the headers %v, want the file as it is", got, w.Header())
	}
}

func TestFilesAreCompressedAndCacheable(t *testing.T) {
	h := testSite(t, true).handler(Cluster)
	tags := map[string]string{}
	encodings := map[string]string{ // by Accept-Encoding
		"gzip, deflate, br": "gzip",
		"br, GZIP;q=0.5":    "gzip",
		"":                  "",
		"br":                "",
		"gzip; q=0":         "",
	}
	for accept, want := range encodings {
		w := get(h, "/page.js", "Accept-Encoding", accept)
		body := w.Body.Bytes()
		header := w.Header()
		if want == "gzip" {
			body, _ = decompress(body) // the comparison below fails after an error
		}
		if string(body) != script {
			t.Errorf("Accept-Encoding %q: got %q, want the script", accept, body)
		}
		wantHeader := map[string]string{"Content-Encoding": want, "Content-Type": "text/javascript; charset=utf-8", "Vary": "Accept-Encoding"}
		for name, value := range wantHeader {
			if got := header.Get(name); got != value {
				t.Errorf("Accept-Encoding %q: %s is %q, want %q", accept, name, got, value)
			}
		}
		if got := header.Get("Cache-Control"); strings.Contains(got, "no-store") {
			t.Errorf("Accept-Encoding %q: Cache-Control is %q, want the file to be cacheable", accept, got)
		}

		tags[want] = header.Get("ETag")
		again := get(h, "/page.js", "Accept-Encoding", accept, "If-None-Match", tags[want])
		if again.Code != http.StatusNotModified {
			t.Errorf("Accept-Encoding %q: the second request got status %d, want 304", accept, again.Code)
		}
		if again.Body.Len() > 0 {
			t.Errorf("Accept-Encoding %q: the second response has the body %q, want none", accept, again.Body)
		}
		if got := again.Header().Get("Vary"); got != "Accept-Encoding" {
			t.Errorf("Accept-Encoding %q: the second response varies by %q, want Accept-Encoding", accept, got)
		}
	}
	if tags[""] == tags["gzip"] {
		t.Errorf("both encodings have the ETag %s", tags[""])
	}
}

func TestPagesWithDifferentFeaturesHaveDifferentETags(t *testing.T) {
	s := testSite(t, true)
	clusterTag := get(s.handler(Cluster), "/").Header().Get("ETag")
	nodeTag := get(s.handler(Node), "/").Header().Get("ETag")
	if clusterTag == nodeTag {
		t.Errorf("both pages have the ETag %s", nodeTag)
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
		w := get(h, "/page.js", "Accept-Encoding", "gzip", c.header, c.value)
		if w.Code != c.status {
			t.Errorf("%s %s: got status %d, want %d", c.header, c.value, w.Code, c.status)
		}
		if length := w.Header().Get("Content-Length"); length != "" && length != strconv.Itoa(w.Body.Len()) {
			t.Errorf("%s %s: Content-Length is %s, but the body has %d bytes", c.header, c.value, length, w.Body.Len())
		}
	}
}

func TestOnlyThePageWithReportsAllowsTheirDownloads(t *testing.T) {
	for _, host := range []Host{Experiments, Cluster, Node} {
		policy := get(Handler(host), "/").Header().Get("Content-Security-Policy")
		if strings.Contains(policy, "frame-src") != (host == Experiments) {
			t.Errorf("the host %q has the policy %s", host, policy)
		}
	}
}

func TestOnlyThePreviewMayBeFramed(t *testing.T) {
	forbids := func(h http.Handler) bool {
		return strings.Contains(get(h, "/?embed").Header().Get("Content-Security-Policy"), "frame-ancestors 'none'")
	}
	for _, host := range []Host{Cluster, Node} {
		if !forbids(Handler(host)) {
			t.Errorf("the host %q may be framed", host)
		}
	}
	h, err := testSite(t, true).preview(nil)
	if err != nil {
		t.Fatal(err)
	}
	if forbids(h) {
		t.Error("the preview may not be framed")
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
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"index.html":     `<body data-features="lessons offline">`,
		"page.js":        script,
		"engine.wasm.gz": engine,
		"lessons.json":   `["mine"]`,
	}
	if len(files) != len(want) {
		t.Fatalf("got %d files, want %d", len(files), len(want))
	}
	for name, text := range want {
		if got := string(files[name]); got != text {
			t.Errorf("%s is %q, want %q", name, got, text)
		}
	}
}

func TestWithoutEngine(t *testing.T) {
	s := testSite(t, false)
	if _, err := s.preview(nil); !errors.Is(err, ErrNoEngine) {
		t.Errorf("preview: got the error %v, want ErrNoEngine", err)
	}
	if _, err := s.export(nil); !errors.Is(err, ErrNoEngine) {
		t.Errorf("export: got the error %v, want ErrNoEngine", err)
	}
	if page := get(s.handler(Node), "/").Body.String(); !strings.Contains(page, `"live"`) {
		t.Errorf("the page is %q, want only the feature live", page)
	}
}

// A node reserves no more memory for a request for a file than for any other, so serving one must
// not copy it.
func TestRequestsShareOneCopyOfAFile(t *testing.T) {
	const (
		fileSize     = 2 << 20
		maxAllocated = fileSize / 8
	)
	s := newSite(fstest.MapFS{"app.js": {Data: make([]byte, fileSize)}})
	for _, encoding := range []string{"", "gzip"} {
		// The first request loads the file.
		get(s, "/app.js", "Accept-Encoding", encoding)
		w := new(httptest.ResponseRecorder) // it discards the body
		r := httptest.NewRequest(http.MethodGet, "/app.js", nil)
		r.Header.Set("Accept-Encoding", encoding)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.ServeHTTP(w, r)
		runtime.ReadMemStats(&after)
		if w.Code != http.StatusOK {
			t.Errorf("with the encoding %q, the second request has the status %d, want 200", encoding, w.Code)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > maxAllocated {
			t.Errorf("with the encoding %q, the second request allocates %d bytes, want at most %d", encoding, used, maxAllocated)
		}
	}
}

func TestLicencesAreTheNoticesOfTheWholeProgram(t *testing.T) {
	files := fstest.MapFS{"licences.txt": {Data: []byte("web app")}}
	if got := get(newSite(files), "/licences.txt").Body.String(); got != "web app" {
		t.Errorf("after a plain go build, the licences are %q, want those of the web app", got)
	}
	files["notices.txt"] = &fstest.MapFile{Data: []byte("everything")}
	s := newSite(files)
	if got := get(s, "/licences.txt").Body.String(); got != "everything" || len(s) != 1 {
		t.Errorf("the site has %d files, and its licences are %q; want the notices, once", len(s), got)
	}
}
