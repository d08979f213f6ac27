package rest_test

import (
	"fmt"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/rest"
)

func TestKeysOfEveryKind(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	var want []string
	for path, key := range map[string]string{
		"k":                    "k",
		"k%2F1":                "k/1",
		"k/2":                  "k/2", // as cloudflare-go sends it
		"a//b":                 "a//b",
		"a/../b":               "a/../b",
		"%2F":                  "/",
		"100%25":               "100%",
		"%252F":                "%2F",
		"a+b":                  "a+b",
		"a%20b":                "a b",
		"%C3%A9%F0%9F%A4%93":   "é🤓",
		"%00":                  "\x00",
		"a%2Fb|c":              "a/b|c",
		"values/x/metadata/y":  "values/x/metadata/y",
		"q%3Fexpiration_ttl=1": "q?expiration_ttl=1",
	} {
		value := "value of " + key
		c.want("null", "PUT", ns+"/values/"+path, value)
		if got := c.do("GET", ns+"/values/"+path, ""); got.body != value {
			t.Errorf("GET %s = %q, want %q", path, got.body, value)
		}
		want = append(want, key)
	}
	slices.Sort(want)
	if got := c.keys(ns, ""); !slices.Equal(got, want) {
		t.Errorf("keys are %q, want %q", got, want)
	}
	c.want("null", "DELETE", ns+"/values/k%2F2", "")
	c.refused(404, 10009, "get: 'key not found'", "GET", ns+"/values/k/2", "")
	c.want("null", "DELETE", ns+"/values/k%2F2", "") // absent
}

// keys follows the cursors of a listing, and returns the names on all of its pages.
func (c testClient) keys(ns, query string) (all []string) {
	c.t.Helper()
	for cursor, pages := "", 0; pages < 100; pages++ {
		var env struct {
			Result []struct{ Name string }
			Info   struct {
				Count   int
				Cursor  *string
				Cursors struct{ After *string }
			} `json:"result_info"`
		}
		c.decode("GET", ns+"/keys?"+query+"&cursor="+cursor, "", &env)
		if env.Result == nil {
			c.t.Fatal("the keys are null, want a list")
		}
		info := env.Info
		if info.Count != len(env.Result) {
			c.t.Fatalf("the count is %d for %d keys", info.Count, len(env.Result))
		}
		if info.Cursor == nil || !reflect.DeepEqual(info.Cursor, info.Cursors.After) {
			c.t.Fatal("cursor and cursors.after are missing or differ")
		}
		for _, k := range env.Result {
			all = append(all, k.Name)
		}
		if cursor = *info.Cursor; cursor == "" {
			return all
		}
	}
	c.t.Fatal("the listing has no end")
	return nil
}

func TestListKeys(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	const empty = `{"success":true,"errors":[],"messages":[],"result":[],` +
		`"result_info":{"count":0,"cursor":"","cursors":{"after":""}}}` + "\n"
	if got := c.do("GET", ns+"/keys?prefix=", "").body; got != empty {
		t.Errorf("empty list is %s, want %s", got, empty)
	}
	var want []string
	for i := range 25 {
		key := fmt.Sprintf("a:%02d", i)
		c.want("null", "PUT", ns+"/values/"+key, "v")
		want = append(want, key)
	}
	c.want("null", "PUT", ns+"/values/b?expiration_ttl=60", form("value", "v", "metadata", `{"m": [1]}`), "Content-Type", formType)
	for _, query := range []string{"prefix=a%3A&limit=1", "prefix=a%3A&limit=10", "prefix=a%3A"} {
		if got := c.keys(ns, query); !slices.Equal(got, want) {
			t.Errorf("keys by %q are %q, want %q", query, got, want)
		}
	}
	for _, prefix := range []string{"%ED%A0%BE", "a%", "a;"} {
		if got := c.keys(ns, "prefix="+prefix); len(got) != 0 {
			t.Errorf("keys by the prefix %s are %q, want none", prefix, got)
		}
	}
	c.want(fmt.Sprintf(`[{"name":"b","expiration":%d,"metadata":{"m":[1]}}]`, apitest.Epoch+60), "GET", ns+"/keys?prefix=b", "")
}

func TestListKeysRefuses(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	c.refused(400, 10012, "list keys: 'Invalid limit of 1001. Please specify an integer less than 1000.'", "GET", ns+"/keys?limit=1001", "")
	const badCursor = "Invalid cursor. Please use the cursor from the previous page, or omit it to start from the beginning."
	c.refused(400, 10012, "list keys: '"+badCursor+"'", "GET", ns+"/keys?cursor=!", "")
}

const formType = "multipart/form-data; boundary=x"

// form returns a multipart form, given alternating names and contents.
func form(parts ...string) string {
	var b strings.Builder
	for i := 0; i < len(parts); i += 2 {
		fmt.Fprintf(&b, "--x\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n", parts[i], parts[i+1])
	}
	return b.String() + "--x--\r\n"
}

func TestReadersHoldNoView(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	c.want("null", "PUT", ns+"/values/k", "v")
	h := rest.New(c.backend, api.Options{})
	for _, path := range []string{"", ns, ns + "/keys", ns + "/values/k", ns + "/metadata/k", ns + "/bulk/get"} {
		method, body := "GET", ""
		if strings.HasSuffix(path, "/get") {
			method, body = "POST", `{"keys":["k"]}`
		}
		w := c.backend.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(method, base+path, strings.NewReader(body)))
		if w.Code != 200 || w.Body.Len() == 0 {
			t.Errorf("%s %s = %d %s, want 200 with a body", method, path, w.Code, w.Body)
		}
	}
}

func TestPutAndGet(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	file := "--x\r\nContent-Disposition: form-data; name=\"value\"; filename=\"blob\"\r\nContent-Type: application/octet-stream\r\n" +
		"Content-Transfer-Encoding: quoted-printable\r\n\r\nfile\x00\xff=41\r\n--x--\r\n"
	tests := []struct {
		name, body, contentType, value, metadata string
	}{
		{"plain", "v", "text/plain;charset=UTF-8", "v", "null"},
		{"without a type", "\x00\xff", "", "\x00\xff", "null"},
		{"empty", "", "", "", "null"},
		{"with an invalid type", "v", "multipart", "v", "null"},
		{"JSON is a value", `{"value":"v"}`, "application/json", `{"value":"v"}`, "null"},
		{"value first", form("value", "v\r\n", "metadata", `{"a":1}`), formType, "v\r\n", `{"a":1}`},
		{"metadata first", form("metadata", `{"a":1}`, "value", "v"), formType, "v", `{"a":1}`},
		{"no line end at the end", strings.TrimSuffix(form("value", "v"), "\r\n"), formType, "v", "null"},
		{"something after the end", form("value", "v") + "epilogue", formType, "v", "null"},
		{"metadata null", form("value", "v", "metadata", "null"), formType, "v", "null"},
		{"metadata as form fields is ignored", form("metadata[a]", "1", "value", "v", "metadata.a", "2"), formType, "v", "null"},
		{"empty value", form("value", "", "metadata", "0"), formType, "", "0"},
		{"a file is not decoded", file, formType, "file\x00\xff=41", "null"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := c.in(t)
			c.want("null", "PUT", ns+"/values/k", tt.body, "Content-Type", tt.contentType)
			got := c.do("GET", ns+"/values/k", "")
			if got.code != 200 || got.body != tt.value {
				t.Errorf("value is %d %q, want %q", got.code, got.body, tt.value)
			}
			if kind := got.header.Get("Content-Type"); kind != "application/octet-stream" {
				t.Errorf("Content-Type is %q, want application/octet-stream", kind)
			}
			c.want(tt.metadata, "GET", ns+"/metadata/k", "")
		})
	}
}

func TestExpiration(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	for query, want := range map[string]string{
		"":                                  "",
		"expiration_ttl=60":                 fmt.Sprint(apitest.Epoch + 60),
		"expiration=1900000000":             "1900000000",
		"expiration=1&expiration_ttl=86400": fmt.Sprint(apitest.Epoch + 86400),
	} {
		c.want("null", "PUT", ns+"/values/k?"+query, "v")
		if got := c.do("GET", ns+"/values/k", "").header.Get("Expiration"); got != want {
			t.Errorf("expiration after a put with %q is %q, want %q", query, got, want)
		}
	}
	c.want("null", "PUT", ns+"/values/k?expiration_ttl=60", "v")
	c.backend.Advance(time.Minute)
	c.refused(404, 10009, "get: 'key not found'", "GET", ns+"/values/k", "")
	c.refused(404, 10009, "get: 'key not found'", "GET", ns+"/metadata/k", "")
}

func TestPutRefuses(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	huge := strings.Repeat("v", kv.MaxValue+5<<20)
	tests := []struct {
		name         string
		status, code int
		message      string
		path, body   string
		contentType  string
	}{
		{
			name:    "TTL",
			status:  400,
			code:    10034,
			message: "put: 'Invalid expiration_ttl of 59. Expiration TTL must be at least 60.'",
			path:    "k?expiration_ttl=59",
			body:    "v",
		},
		{name: "empty key", status: 400, code: 10012, message: "put: 'Key names must not be empty'", body: "v"},
		{
			name:    "long key",
			status:  414,
			code:    10012,
			message: "put: 'UTF-8 encoded length of 513 exceeds key length limit of 512.'",
			path:    strings.Repeat("k", 513),
			body:    "v",
		},
		{
			name:    "key is not UTF-8",
			status:  400,
			code:    10012,
			message: "put: 'Could not URL-decode key name'",
			path:    "%FF",
			body:    "v",
		},
		{
			name:    "long value",
			status:  413,
			code:    10012,
			message: "put: 'Value length of 31457280 exceeds limit of 26214400.'",
			path:    "k",
			body:    huge,
		},
		{
			name:        "long value in a form",
			status:      413,
			code:        10012,
			message:     "put: 'Value length of 31457280 exceeds limit of 26214400.'",
			path:        "k",
			body:        form("metadata", "1", "value", huge),
			contentType: formType,
		},
		{
			name:        "long metadata",
			status:      413,
			code:        10012,
			message:     "put: 'Metadata length of 1025 exceeds limit of 1024.'",
			path:        "k",
			body:        form("value", "v", "metadata", strings.Repeat("1", 1025)),
			contentType: formType,
		},
		{
			name:        "very long metadata",
			status:      413,
			code:        10012,
			message:     "put: 'Metadata length of 65536 exceeds limit of 1024.'",
			path:        "k",
			body:        form("value", "v", "metadata", strings.Repeat("1", 1<<20)),
			contentType: formType,
		},
		{
			name:        "metadata is not JSON",
			status:      400,
			code:        10012,
			message:     "put: 'metadata must be valid json'",
			path:        "k",
			body:        form("value", "v", "metadata", "{"),
			contentType: formType,
		},
		{
			name:        "metadata is empty",
			status:      400,
			code:        10012,
			message:     "put: 'metadata must be valid json'",
			path:        "k",
			body:        form("value", "v", "metadata", ""),
			contentType: formType,
		},
		{
			name:        "no value",
			status:      400,
			code:        10012,
			message:     "put: 'the form has no part named value'",
			path:        "k",
			body:        form("metadata", "1"),
			contentType: formType,
		},
		{
			name:        "two values",
			status:      400,
			code:        10012,
			message:     "put: 'the form has two parts named value'",
			path:        "k",
			body:        form("value", "1", "value", huge),
			contentType: formType,
		},
		{
			name:        "too many parts",
			status:      400,
			code:        10012,
			message:     "put: 'the form has more than 1000 parts'",
			path:        "k",
			body:        form(append(slices.Repeat([]string{"x", ""}, 1000), "value", "v")...),
			contentType: formType,
		},
		{
			name:        "no boundary",
			status:      400,
			code:        10012,
			message:     "put: 'the form could not be read: multipart: boundary is empty'",
			path:        "k",
			body:        form("value", "v"),
			contentType: "multipart/form-data",
		},
		{
			name:        "no second part",
			status:      400,
			code:        10012,
			message:     "put: 'the form could not be read: multipart: NextPart: unexpected EOF'",
			path:        "k",
			body:        strings.TrimSuffix(form("value", "v"), "--\r\n") + "\r\n",
			contentType: formType,
		},
		{
			name:        "half a header",
			status:      400,
			code:        10012,
			message:     "put: 'the form could not be read: unexpected EOF'",
			path:        "k",
			body:        strings.TrimSuffix(form("value", "v"), "--\r\n") + "\r\nA: b",
			contentType: formType,
		},
		{
			name:        "no end",
			status:      400,
			code:        10012,
			message:     "put: 'The request body could not be read: unexpected EOF.'",
			path:        "k",
			body:        strings.TrimSuffix(form("value", "v"), "--x--\r\n"),
			contentType: formType,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := c.in(t)
			c.refused(tt.status, tt.code, tt.message, "PUT", ns+"/values/"+tt.path, tt.body, "Content-Type", tt.contentType)
		})
	}
	c.refused(404, 10009, "get: 'key not found'", "GET", ns+"/values/k", "")
}

func TestRetriedWrite(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	for _, method := range []string{"PUT", "DELETE"} {
		first := c.want("null", method, ns+"/values/k", "v", "Hearsay-Request", method).header.Get("Hearsay-Version")
		again := c.want("null", method, ns+"/values/k", "v", "Hearsay-Request", method).header.Get("Hearsay-Version")
		other := c.want("null", method, ns+"/values/k", "v", "Hearsay-Request", method+"-2").header.Get("Hearsay-Version")
		if again != first || other == first {
			t.Errorf("%s has version %s, its retry %s, another %s; want the first two alike", method, first, again, other)
		}
	}
	got := c.do("PUT", ns+"/values/k", "v", "Hearsay-Request", "a b")
	if got.code != 400 || !strings.Contains(got.body, "Hearsay-Request") {
		t.Errorf("put with a bad request id = %d %s, want 400 that names the header", got.code, got.body)
	}
	if got := c.do("PUT", ns+"/bulk", `[{"key":"k","value":"v"}]`, "Hearsay-Request", "1"); got.code != 400 {
		t.Errorf("bulk put with a request id = %d %s, want 400", got.code, got.body)
	}
}

func TestFormWithInvalidParametersIsNotStored(t *testing.T) {
	c := start(t, api.Options{})
	c.do("PUT", c.create("n")+"/values/k", "--b--", "Content-Type", "multipart/form-data; boundary").wantFailure(t, 400, "form")
}
