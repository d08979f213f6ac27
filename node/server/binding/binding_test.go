package binding_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/binding"
	"hearsay/store"
)

// A testClient talks to a front end behind a real listener.
type testClient struct {
	t       *testing.T
	backend *apitest.Backend
	url     string
}

func start(t *testing.T, opt api.Options) testClient {
	t.Helper()
	return startOn(t, apitest.New(t), opt)
}

func startOn(t *testing.T, b *apitest.Backend, opt api.Options) testClient {
	t.Helper()
	srv := httptest.NewServer(binding.New(b, opt))
	t.Cleanup(srv.Close)
	return testClient{t: t, backend: b, url: srv.URL}
}

// dev starts a front end that creates namespaces on first use, as hearsay dev does.
func dev(t *testing.T) testClient { return start(t, api.Options{CreateNamespaces: true}) }

type response struct {
	status string // code and reason phrase
	body   string
	header http.Header
}

// do sends a request, in the namespace demo unless its path names one. The header lists names and
// values.
func (c testClient) do(method, path, body string, header ...string) response {
	c.t.Helper()
	req, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, path, err)
	}
	if !strings.HasPrefix(path, "/mf/") {
		req.Header.Set("X-KV-Namespace", "demo")
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Add(header[i], header[i+1])
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, path, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, path, err)
	}
	return response{status: resp.Status, body: string(text), header: resp.Header}
}

// want is like do, but checks the status line and, unless that is a client error, the body.
func (c testClient) want(status, wantBody, method, path, body string, header ...string) response {
	c.t.Helper()
	got := c.do(method, path, body, header...)
	if got.status != status || (!strings.HasPrefix(status, "4") && got.body != wantBody) {
		c.t.Errorf("%s %s: %q with body %q, want %q, %q", method, path, got.status, got.body, status, wantBody)
	}
	return got
}

func (r response) wantHeader(t *testing.T, name, value string) response {
	t.Helper()
	if got := r.header.Get(name); got != value {
		t.Errorf("%s is %q, want %q", name, got, value)
	}
	return r
}

// Exchanges that were recorded between workerd and a server.
func TestRecordedExchanges(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k%2F1%20%C3%A9?urlencoded=true&expiration_ttl=60", "v1",
		"Content-Type", "text/plain;charset=UTF-8", "CF-KV-Metadata", `{"e":"é"}`,
		"CF-KV-FLPROD-405", "https://fake-host/k%2F1%20%C3%A9?urlencoded=true&expiration_ttl=60")
	got := c.want("200 OK", "v1", "GET", "/k%2F1%20%C3%A9?urlencoded=true", "")
	if m := got.header.Get("CF-KV-Metadata"); m != `{"e":"é"}` {
		t.Errorf("metadata is %q, want the bytes that were put", m)
	}
	c.want("404 Not Found", "", "GET", "/absent?urlencoded=true", "")
	c.want("200 OK", "", "DELETE", "/p1?urlencoded=true", "")

	for _, k := range []string{"a%3A1", "a%3A2", "a%3A3", "b"} {
		c.want("200 OK", "", "PUT", "/"+k+"?urlencoded=true", "v")
	}
	c.want("200 OK", `{"keys":[{"name":"a:1"},{"name":"a:2"}],"list_complete":false,"cursor":"YToy"}`+"\n",
		"GET", "/?key_count_limit=2&prefix=a%3A", "")
	c.want("200 OK", `{"keys":[{"name":"a:3"}],"list_complete":true}`+"\n",
		"GET", "/?key_count_limit=2&prefix=a%3A&cursor=YToy", "")

	c.want("200 OK", "", "PUT", "/j1?urlencoded=true", `{"a":[1,2]}`)
	c.want("200 OK", `{"j1":{"value":{"a":[1,2]},"metadata":null},"absent":null}`+"\n",
		"POST", "/bulk/get", `{"keys":["j1","absent"],"type":"json","withMetadata":true,"cacheTtl":"90"}`,
		"Content-Type", "application/json")
}

func TestKeysOfEveryKind(t *testing.T) {
	c := dev(t)
	// workerd escapes a key differently for GET and PUT (get) than for DELETE (del).
	tests := []struct{ get, del, key string }{
		{"%2F", "%2F", "/"},
		{"%2F%2Fx", "%2F%2Fx", "//x"},
		{".%2Fx", ".%2Fx", "./x"},
		{"x%2F..%2Fy", "x%2F..%2Fy", "x/../y"},
		{"bulk%2Fget", "bulk%2Fget", "bulk/get"},
		{"a+b&c=d@e:f,g$h[i]|j;k^", "a%2Bb%26c%3Dd%40e%3Af%2Cg%24h%5Bi%5D%7Cj%3Bk%5E", "a+b&c=d@e:f,g$h[i]|j;k^"},
		{"a%2Fb|c", "a%2Fb%7Cc", "a/b|c"},
		{"100%25", "100%25", "100%"},
		{"%252F", "%252F", "%2F"},
		{"a%20b", "a%20b", "a b"},
		{"%C3%A9%F0%9F%A4%93", "%C3%A9%F0%9F%A4%93", "é🤓"},
		{"%00%0A%7F", "%00%0A%7F", "\x00\n\x7f"},
		{"a%3Fb%23c", "a%3Fb%23c", "a?b#c"},
		{strings.Repeat("%C3%A9", 256), strings.Repeat("%C3%A9", 256), strings.Repeat("é", 256)},
	}
	for _, tt := range tests {
		value := "value of " + tt.get
		c.want("200 OK", "", "PUT", "/"+tt.get+"?urlencoded=true", value)
		c.want("200 OK", value, "GET", "/"+tt.get+"?urlencoded=true", "")
		c.want("200 OK", value, "GET", "/"+tt.del+"?urlencoded=true", "")
		v := c.backend.View()
		ns, err := v.Resolve("demo")
		if err != nil {
			t.Fatalf("Resolve: %v", err)
		}
		if e, err := v.Get(ns, tt.key); err != nil || string(e.Value) != value {
			t.Errorf("Get(%q) after PUT /%s: %v, want its value", tt.key, tt.get, err)
		}
		v.Close()
		c.want("200 OK", "", "DELETE", "/"+tt.del+"?urlencoded=true", "")
		c.want("404 Not Found", "", "GET", "/"+tt.get+"?urlencoded=true", "")
	}
}

func TestValuesComeBackUnchanged(t *testing.T) {
	c := dev(t)
	var binary strings.Builder
	for i := range 256 {
		binary.WriteByte(byte(i))
	}
	for _, value := range []string{"", "v", binary.String(), "\ufeffwith a byte order mark"} {
		c.want("200 OK", "", "PUT", "/k", value)
		c.want("200 OK", value, "GET", "/k", "")
	}
}

func TestMetadataComesBackUnchanged(t *testing.T) {
	c := dev(t)
	for _, m := range []string{`{"e":"é🤓"}`, `0`, `false`, `"s"`, `[]`} {
		c.want("200 OK", "", "PUT", "/k", "v", "CF-KV-Metadata", m)
		if got := c.want("200 OK", "v", "GET", "/k", "").header.Get("CF-KV-Metadata"); got != m {
			t.Errorf("metadata is %q, want %q", got, m)
		}
		c.want("200 OK", fmt.Sprintf(`{"keys":[{"name":"k","metadata":%q}],"list_complete":true}`+"\n", m), "GET", "/", "")
	}
	c.want("200 OK", "", "PUT", "/k", "v", "CF-KV-Metadata", "null")
	if got, ok := c.want("200 OK", "v", "GET", "/k", "").header["Cf-Kv-Metadata"]; ok {
		t.Errorf("metadata is %q after a put with null, want none", got)
	}
}

func TestPutReplacesMetadataAndExpiration(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k?expiration_ttl=60", "v", "CF-KV-Metadata", "1")
	listing := fmt.Sprintf(`{"keys":[{"name":"k","expiration":%d,"metadata":"1"}],"list_complete":true}`+"\n", apitest.Epoch+60)
	c.want("200 OK", listing, "GET", "/?prefix=&cursor=", "")
	c.want("200 OK", "", "PUT", "/k", "v")
	c.want("200 OK", `{"keys":[{"name":"k"}],"list_complete":true}`+"\n", "GET", "/", "")
}

func TestExpiredKeyIsNotFound(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k?expiration_ttl=60", "v")
	c.backend.Advance(time.Minute)
	c.want("404 Not Found", "", "GET", "/k", "")
}

// Every error text that a Worker may see, as the reason phrase.
func TestRefusals(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/text", "not json")
	long := strings.Repeat("k", 513)
	keys := `["k"` + strings.Repeat(`,"k"`, 100) + `]`
	tests := []struct{ status, method, path, body string }{
		{"414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "GET", "/" + long, ""},
		{"414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "PUT", "/" + long, "v"},
		{"414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "DELETE", "/" + long, ""},
		{"414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "GET", "/?prefix=" + long, ""},
		{"400 Could not URL-decode key name", "GET", "/%ED%A0%80?urlencoded=true", ""},
		{"400 Could not URL-decode key name", "PUT", "/%FF", "v"},
		{"400 Invalid cache_ttl of 29. Cache TTL must be at least 30.", "GET", "/text?cache_ttl=29", ""},
		{"400 Invalid cache_ttl of 0. Cache TTL must be at least 30.", "GET", "/absent?cache_ttl=0", ""},
		{"414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "GET", "/" + long + "?cache_ttl=29", ""},
		{"400 Could not URL-decode key name", "GET", "/%FF?cache_ttl=29", ""},
		{"400 Invalid expiration_ttl of 0. Please specify integer greater than 0.", "PUT", "/k?expiration_ttl=0", "v"},
		{"400 Invalid expiration_ttl of 59. Expiration TTL must be at least 60.", "PUT", "/k?expiration=1&expiration_ttl=59", "v"},
		{"400 Invalid expiration of 100. Please specify integer greater than the current number of seconds since the UNIX epoch.",
			"PUT", "/k?expiration=100", "v"},
		{"400 Invalid expiration of 1800000059. Expiration times must be at least 60 seconds in the future.",
			"PUT", "/k?expiration=1800000059", "v"},
		{"400 Invalid key_count_limit of 0. Please specify an integer greater than 0.", "GET", "/?key_count_limit=0", ""},
		{"400 Invalid key_count_limit of 1001. Please specify an integer less than 1000.", "GET", "/?key_count_limit=1001", ""},
		{"400 Invalid cursor. Please use the cursor from the previous page, or omit it to start from the beginning.",
			"GET", "/?cursor=!", ""},
		{"400 You can request a maximum of 100 keys", "POST", "/bulk/get", `{"keys":` + keys + `}`},
		{"400 You must request a minimum of 1 key", "POST", "/bulk/get", `{"keys":[]}`},
		{`400 "arrayBuffer" is not a valid type. Use "json" or "text"`, "POST", "/bulk/get", `{"keys":["k"],"type":"arrayBuffer"}`},
		{"400 At least one of the requested keys corresponds to a non-json value", "POST", "/bulk/get", `{"keys":["text"],"type":"json"}`},
		{"400 Key names must not be empty", "POST", "/bulk/get", `{"keys":[""]}`},
		{`400 Illegal key name "..". Please use a different name.`, "POST", "/bulk/get", `{"keys":[".."]}`},
		{"400 Invalid cache_ttl of 29. Cache TTL must be at least 30.", "POST", "/bulk/get", `{"keys":["k"],"cacheTtl":"29"}`},
		{`400 The body must be JSON: {"keys": [...]}`, "POST", "/bulk/get", `{"keys":[1]}`},
		{`400 The body must be JSON: {"keys": [...]}`, "POST", "/bulk/get", ``},
		{`413 the body must be at most 1048576 bytes`, "POST", "/bulk/get", `{"keys":["` + strings.Repeat("k", 1<<20) + `"]}`},
		{"405 Method Not Allowed", "POST", "/k", ""},
		{"405 Method Not Allowed", "PATCH", "/", ""},
	}
	for _, tt := range tests {
		c.want(tt.status, "", tt.method, tt.path, tt.body)
	}
	c.want("413 Metadata length of 1025 exceeds limit of 1024.", "", "PUT", "/k", "v", "CF-KV-Metadata", `"`+strings.Repeat("m", 1023)+`"`)
	c.want("400 metadata must be valid json", "", "PUT", "/k", "v", "CF-KV-Metadata", `{}`, "CF-KV-Metadata", `{}`)
	c.want("400 metadata must be valid json", "", "PUT", "/k", "v", "CF-KV-Metadata", "")
	c.want("404 Not Found", "", "GET", "/k", "")
}

// TestRefusedUploadIsDropped sends invalid requests with large values.
func TestRefusedUploadIsDropped(t *testing.T) {
	c := dev(t)
	large := strings.Repeat("v", store.MaxInline+1)
	for name, value := range map[string]string{
		"Hearsay-Write":    "bogus",
		"Hearsay-Wait":     "bogus",
		"Hearsay-Bookmark": "bogus",
		"Hearsay-Request":  "a b",
		"CF-KV-Metadata":   "{",
	} {
		if got := c.do("PUT", "/k", large, name, value); !strings.HasPrefix(got.status, "400") {
			t.Errorf("PUT with an invalid %s = %s, want 400", name, got.status)
		}
		if left := c.backend.Uploads(); len(left) > 0 {
			t.Fatalf("%d uploads are left after a PUT with an invalid %s, want none", len(left), name)
		}
	}
}

func TestReadersHoldNoView(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "v")
	h := binding.New(c.backend, api.Options{})
	for path, body := range map[string]string{"/": "", "/k": "", "/bulk/get": `{"keys":["k"]}`} {
		req := httptest.NewRequest("GET", path, strings.NewReader(body))
		if body != "" {
			req.Method = "POST"
		}
		req.Header.Set(api.HeaderNamespace, "demo")
		w := c.backend.NewRecorder()
		h.ServeHTTP(w, req)
		if w.Code != 200 || w.Body.Len() == 0 {
			t.Errorf("%s %s = %d %s, want 200 with a body", req.Method, path, w.Code, w.Body)
		}
	}
}

func TestBulkGetIsAlwaysText(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/empty", "", "CF-KV-Metadata", `{"a":1}`)
	c.want("200 OK", "", "PUT", "/0", "0")
	c.want("200 OK", `{"0":"0","empty":"","absent":null}`+"\n", "POST", "/bulk/get", `{"keys":["0","empty","absent","0"]}`)
	c.want("200 OK", `{"empty":{"value":"","metadata":{"a":1}},"0":{"value":"0","metadata":null}}`+"\n",
		"POST", "/bulk/get", `{"keys":["empty","0"],"type":"text","withMetadata":true,"cacheTtl":30}`)
}

// TestBulkGetOfInvalidUTF8 checks that a bulk get decodes invalid UTF-8 in the same way as a Worker
// decodes a single get.
func TestBulkGetOfInvalidUTF8(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/cut", "\xf0\x9f\xa4")
	c.want("200 OK", "", "PUT", "/mixed", "a\xe2\x82b\xf0\x9fc")
	c.want("200 OK", "", "PUT", "/surrogate", "\xed\xa0\x80")
	c.want("200 OK", `{"cut":"�","mixed":"a�b�c","surrogate":"���"}`+"\n", "POST", "/bulk/get", `{"keys":["cut","mixed","surrogate"]}`)
}

// TestQueriesAreForms checks that queries are decoded like forms, however malformed they are.
func TestQueriesAreForms(t *testing.T) {
	c := dev(t)
	for _, key := range []string{"€", "50%25", "50x", "a;b", "a", "%EF%BF%BD"} {
		c.want("200 OK", "", "PUT", "/"+key, "v")
	}
	for query, want := range map[string]string{
		"%ED%A0%BE": "",               // half a surrogate pair
		"%E2%82":    `{"name":"�"}`,   // half a character
		"50%":       `{"name":"50%"}`, // not an escape
		"50%25":     `{"name":"50%"}`,
		"a;b":       `{"name":"a;b"}`,
		"a%3Bb":     `{"name":"a;b"}`,
	} {
		c.want("200 OK", `{"keys":[`+want+`],"list_complete":true}`+"\n", "GET", "/?prefix="+query, "")
	}
	c.want("400 The query could not be read: it has more than 64 parameters.", "", "GET", "/?prefix=a"+strings.Repeat("&", 10_000), "")
}

func TestNamespaces(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "in demo")
	v := c.backend.View()
	all, err := v.Namespaces()
	v.Close()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) != 1 || all[0].Title != "demo" {
		t.Fatalf("Namespaces = %v, want demo", all)
	}
	strict := httptest.NewServer(binding.New(c.backend, api.Options{}))
	defer strict.Close()
	for ref, want := range map[string]string{
		"demo":              "200 OK",
		all[0].ID:           "200 OK",
		"unknown":           "404 namespace not found",
		"system/namespaces": "404 namespace not found",
		"":                  "404 namespace not found",
	} {
		req, err := http.NewRequest("GET", strict.URL+"/k", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-KV-Namespace", ref)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.Status != want || err != nil {
			t.Errorf("GET /k in %q: %s, %v, want %s", ref, resp.Status, err, want)
		}
		if resp.StatusCode == 404 && !strings.Contains(string(body), `{"code":10013,"message":"namespace not found"}`) {
			t.Errorf("GET /k in %q: body %s, want the error of the REST API", ref, body)
		}
	}
}

func TestResponsesNameNodeAndVersion(t *testing.T) {
	c := dev(t)
	put := c.want("200 OK", "", "PUT", "/k", "v").header
	get := c.want("200 OK", "v", "GET", "/k", "").header
	if v := put.Get("Hearsay-Version"); v == "" || get.Get("Hearsay-Version") != v {
		t.Errorf("version is %q when written and %q when read", v, get.Get("Hearsay-Version"))
	}
	deleted := c.want("200 OK", "", "DELETE", "/k", "").header.Get("Hearsay-Version")
	if deleted == "" {
		t.Error("a deletion has no version")
	}
	c.want("404 Not Found", "", "GET", "/k", "").wantHeader(t, "Hearsay-Version", deleted)
	refused := c.want("405 Method Not Allowed", "", "POST", "/k", "").header
	hijacked := c.want("400 Invalid cache_ttl of 1. Cache TTL must be at least 30.", "", "GET", "/k?cache_ttl=1", "").header
	for _, h := range []http.Header{put, get, refused, hijacked} {
		if h.Get("Hearsay-Region") != "fra" || h.Get("Hearsay-Node") != "fra-1" {
			t.Errorf("a response came from %q in %q, want fra-1 in fra", h.Get("Hearsay-Node"), h.Get("Hearsay-Region"))
		}
	}
}

func TestRegionWritesAndReads(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "v").wantHeader(t, "Hearsay-Consistency", "region")
	c.want("200 OK", "v", "GET", "/k", "").wantHeader(t, "Hearsay-Consistency", "region")
}

func TestUnconfirmedWriteFails(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "v")
	c.backend.FailAfter(0, &node.UnconfirmedError{Required: node.AckRegion, Reached: node.AckLocal})
	for _, method := range []string{"PUT", "DELETE"} {
		// A Worker sees only the status line.
		got := c.do(method, "/k", "", "Hearsay-Write", "region").status
		if !strings.HasPrefix(got, "504") || !strings.Contains(got, "may still take effect") {
			t.Errorf("%s = %q, want 504 and that the write may still take effect", method, got)
		}
	}
}

func TestOverload(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "v")
	c.backend.FailAfter(0, fmt.Errorf("inbox: %w", node.ErrOverloaded))
	got := c.do("PUT", "/k", "w")
	if got.status != "503 The node is overloaded. Please try again." || got.header.Get("Retry-After") == "" {
		t.Errorf("put on an overloaded node: %s with Retry-After %q", got.status, got.header.Get("Retry-After"))
	}
	c.want("200 OK", "v", "GET", "/k", "")
}

func TestInternalErrorsAreLoggedNotSent(t *testing.T) {
	reported := make(chan error, 1)
	c := start(t, api.Options{CreateNamespaces: true, Report: func(_ *http.Request, err error) { reported <- err }})
	broken := errors.New("disk on fire")
	c.backend.FailAfter(0, broken)
	got := c.do("PUT", "/k", "v")
	if got.status != "500 Internal Server Error" || strings.Contains(got.body, "fire") {
		t.Errorf("put on a broken node: %s %s, want a bare 500", got.status, got.body)
	}
	if err := <-reported; !errors.Is(err, broken) {
		t.Errorf("reported %v, want %v", err, broken)
	}
}

func TestRetriedWrite(t *testing.T) {
	c := dev(t)
	first := c.want("200 OK", "", "PUT", "/k", "v", "Hearsay-Request", "id-1").header.Get("Hearsay-Version")
	if again := c.want("200 OK", "", "PUT", "/k", "v", "Hearsay-Request", "id-1").header.Get("Hearsay-Version"); again != first {
		t.Errorf("retry of the put has version %s, want the first one's, %s", again, first)
	}
	deleted := c.want("200 OK", "", "DELETE", "/k", "", "Hearsay-Request", "id-2").header.Get("Hearsay-Version")
	again := c.want("200 OK", "", "DELETE", "/k", "", "Hearsay-Request", "id-2").header.Get("Hearsay-Version")
	if again != deleted || deleted == first {
		t.Errorf("retry of the delete has version %s, want the first one's, %s, and not the put's, %s", again, deleted, first)
	}
	if got := c.do("PUT", "/k", "v", "Hearsay-Request", "a b"); !strings.HasPrefix(got.status, "400") {
		t.Errorf("put with a bad request id = %s, want 400", got.status)
	}
}
