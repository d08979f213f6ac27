package rest_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/rest"
	"hearsay/node/testsupport/testenv"
)

func TestBulk(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	c.want(`{"successful_key_count":5,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk", `[
		{"key":"a","value":"text","metadata":{"m": 1},"expiration_ttl":60},
		{"key":"b","value":"AP8=","base64":true,"expiration":1900000000.5},
		{"key":"c","value":"1","metadata":null,"expiration":null,"unknown":[]},
		{"key":"d","value":"`+strings.Repeat("large", 20_000)+`"},
		{"key":"d","value":"the last one wins"}]`)
	if got := c.do("GET", ns+"/values/b", ""); got.body != "\x00\xff" || got.header.Get("Expiration") != "1900000000" {
		t.Errorf("b is %q and expires %s, want what base64 said and 1900000000", got.body, got.header.Get("Expiration"))
	}

	// Bulk gets, also with metadata, of invalid UTF-8, and as JSON.
	c.want(`{"values":{"d":"the last one wins","absent":null,"a":"text"}}`,
		"POST", ns+"/bulk/get", `{"keys":["d","absent","a","d"]}`)
	const withMetadata = `{"values":{"a":{"value":"text","metadata":{"m":1},"expiration":%d},"c":{"value":"1","metadata":null}}}`
	c.want(fmt.Sprintf(withMetadata, apitest.Epoch+60),
		"POST", ns+"/bulk/get", `{"keys":["a","c"],"withMetadata":true}`)
	c.want("null", "PUT", ns+"/values/cut", "a\xe2\x82b\xf0\x9fc")
	c.want(`{"values":{"cut":"a�b�c"}}`, "POST", ns+"/bulk/get", `{"keys":["cut"]}`)
	c.want("null", "DELETE", ns+"/values/cut", "")
	c.want(`{"values":{"c":1}}`, "POST", ns+"/bulk/get", `{"keys":["c"],"type":"json"}`)

	// An empty value.
	c.want(`{"successful_key_count":1,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk", `[{"key":"d","value":""}]`)

	// Both routes for bulk deletes, and an empty list.
	c.want(`{"successful_key_count":2,"unsuccessful_keys":[]}`, "DELETE", ns+"/bulk", `["a","absent"]`)
	c.want(`{"successful_key_count":1,"unsuccessful_keys":[]}`, "POST", ns+"/bulk/delete", `["b"]`)
	c.want(`{"successful_key_count":0,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk", `[]`)
	if got := c.keys(ns, ""); !slices.Equal(got, []string{"c", "d"}) {
		t.Errorf("keys are %q, want c and d", got)
	}
}

func TestBulkRefuses(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	tests := []struct {
		name, message, method, path, body string
		status, code                      int
	}{
		{
			name:    "one bad item",
			message: "bulk put: 'item 1: Invalid expiration_ttl of 1. Expiration TTL must be at least 60.'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{"key":"k","value":"v"},{"key":"l","value":"v","expiration_ttl":1}]`,
			status:  400,
			code:    10034,
		},
		{
			name:    "an item that is not an object",
			message: "could not parse array of key/value pairs from request body: 'item 1: it is of type string'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{},"k"]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "a value that is not a string",
			message: "could not parse array of key/value pairs from request body: 'item 0: value is of type number'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{"key":"k","value":1}]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "no key",
			message: "bulk put: 'item 0: Key names must not be empty'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{"value":"v"}]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "no value",
			message: "bulk put: 'item 0: value is missing'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{"key":"k"}]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "not base64",
			message: "bulk put: 'item 0: value is not base64'",
			method:  "PUT",
			path:    "/bulk",
			body:    `[{"key":"k","value":"!","base64":true}]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "long key",
			message: "bulk delete: 'item 0: UTF-8 encoded length of 513 exceeds key length limit of 512.'",
			method:  "DELETE",
			path:    "/bulk",
			body:    `["` + strings.Repeat("k", 513) + `"]`,
			status:  414,
			code:    10012,
		},
		{
			name:    "not JSON",
			message: "could not parse array of keys from request body: 'invalid character 'a' in literal true (expecting 'r')'",
			method:  "DELETE",
			path:    "/bulk",
			body:    `target:foo`,
			status:  400,
			code:    10012,
		},
		{
			name:    "no list",
			message: "could not parse array of keys from request body: 'not a list'",
			method:  "POST",
			path:    "/bulk/delete",
			body:    `{}`,
			status:  400,
			code:    10012,
		},
		{
			name:    "an empty body",
			message: "could not parse array of key/value pairs from request body: 'unexpected end of JSON input'",
			method:  "PUT",
			path:    "/bulk",
			status:  400,
			code:    10012,
		},
		{
			name:    "an unfinished list",
			message: "could not parse array of keys from request body: 'unexpected end of JSON input'",
			method:  "DELETE",
			path:    "/bulk",
			body:    `["k"`,
			status:  400,
			code:    10012,
		},
		{
			name:    "text after the list",
			message: "could not parse array of keys from request body: 'invalid character 'x' after top-level value'",
			method:  "DELETE",
			path:    "/bulk",
			body:    `["k"]x`,
			status:  400,
			code:    10012,
		},
		{
			name:    "too many puts",
			message: "bulk put: 'received 12762 key/value pairs, but max allowed per request is: 10000'",
			method:  "PUT",
			path:    "/bulk",
			body:    "[" + strings.Repeat("{},", 12761) + "{}]",
			status:  400,
			code:    10012,
		},
		{
			name:    "too many deletes",
			message: "bulk delete: 'received 10001 keys, but max allowed per request is: 10000'",
			method:  "DELETE",
			path:    "/bulk",
			body:    "[" + strings.Repeat(`"k",`, 10000) + `"k"]`,
			status:  400,
			code:    10012,
		},
		{
			name:    "get no keys",
			message: "bulk get keys: 'You must request a minimum of 1 key'",
			method:  "POST",
			path:    "/bulk/get",
			body:    `{"keys":[]}`,
			status:  400,
			code:    10029,
		},
		{
			name:    "get too many",
			message: "bulk get keys: 'You can request a maximum of 100 keys'",
			method:  "POST",
			path:    "/bulk/get",
			body:    `{"keys":["k"` + strings.Repeat(`,"k"`, 100) + `]}`,
			status:  400,
			code:    10012,
		},
		{
			name:    "get with an unknown type",
			message: `bulk get keys: '"x" is not a valid type. Use "json" or "text"'`,
			method:  "POST",
			path:    "/bulk/get",
			body:    `{"keys":["k"],"type":"x"}`,
			status:  400,
			code:    10012,
		},
		{
			name:    "get with an empty body",
			message: "bulk get keys: 'could not parse the body: unexpected end of JSON input'",
			method:  "POST",
			path:    "/bulk/get",
			status:  400,
			code:    10012,
		},
		{
			name:    "get with a long body",
			message: "bulk get keys: 'the body must be at most 1048576 bytes'",
			method:  "POST",
			path:    "/bulk/get",
			body:    strings.Repeat("x", 1<<20+1),
			status:  413,
			code:    10012,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := c.in(t)
			c.refused(tt.status, tt.code, tt.message, tt.method, ns+tt.path, tt.body)
		})
	}
	for _, body := range []string{`["k",1]`, `[null,{}]`, `["k",]`, `[["k"]]`, `["k"}`} {
		if got := c.do("DELETE", ns+"/bulk", body); got.code != 400 {
			t.Errorf("bulk delete of %s: %d %s, want 400", body, got.code, got.body)
		}
	}
	for _, body := range []string{
		`[1]`,
		`[{"key":"k","value":"v","expiration_ttl":1},{"key":"k","value":"v"}]`,
		`[{"key":1,"value":"v"}]`,
		`[{"key":"k","value":1}]`,
		`[{"key":"k","value":"v","expiration_ttl":"soon"}]`,
	} {
		if got := c.do("PUT", ns+"/bulk", body); got.code != 400 {
			t.Errorf("bulk put of %s: %d %s, want 400", body, got.code, got.body)
		}
	}
	if got := c.keys(ns, ""); len(got) != 0 {
		t.Errorf("refused writes left %q", got)
	}
}

func TestBulkBodyIsBounded(t *testing.T) {
	testenv.LongOnly(t, "sends 200 MB")
	c := start(t, api.Options{})
	ns := c.create("n")
	const limit = 100_000_000
	list := `["k"` + strings.Repeat(" ", limit-len(`["k"]`)) + `]`
	c.want(`{"successful_key_count":1,"unsuccessful_keys":[]}`, "DELETE", ns+"/bulk", list)
	c.refused(413, 10012, "bulk delete: 'the body must be at most 100000000 bytes'", "DELETE", ns+"/bulk", " "+list)
}

// keyList returns a JSON array of n different keys.
func keyList(n int) string {
	keys := make([]string, n)
	for i := range keys {
		keys[i] = fmt.Sprintf(`"k%04d"`, i)
	}
	return "[" + strings.Join(keys, ",") + "]"
}

func TestBulkGoesInSlices(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	before := len(c.backend.BatchSizes())
	many := keyList(2500)
	c.want(`{"successful_key_count":2500,"unsuccessful_keys":[]}`, "DELETE", ns+"/bulk", many)
	if got := c.backend.BatchSizes()[before:]; !slices.Equal(got, []int{1000, 1000, 500}) {
		t.Errorf("2500 deletes went in slices of %v, want 1000, 1000, 500", got)
	}

	before = len(c.backend.BatchSizes())
	item := func(key string, bytes int) string {
		return fmt.Sprintf(`{"key":%q,"value":%q}`, key, strings.Repeat("v", bytes))
	}
	large := "[" + strings.Join([]string{item("a", 1<<20-1), item("b", 1), item("c", 2<<20), item("d", 1)}, ",") + "]"
	c.want(`{"successful_key_count":4,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk", large)
	if got := c.backend.BatchSizes()[before:]; !slices.Equal(got, []int{1, 1, 1, 1}) {
		t.Errorf("large values went in slices of %v, want each alone", got)
	}
}

func TestBulkListsFailedKeys(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	list := keyList(1002) // the first slice, which succeeds, and two more
	c.backend.FailAfter(1, node.ErrOverloaded)
	c.do("DELETE", ns+"/bulk", list).wantFailure(t, 503, `"result":{"successful_key_count":1000,"unsuccessful_keys":["k1000","k1001"]}`)
	c.refused(503, 10001, "bulk delete: 'The node is overloaded. Please try again.'", "DELETE", ns+"/bulk", list)
}

// A failingBackend is overloaded after the first write of each call.
type failingBackend struct{ *apitest.Backend }

func (b failingBackend) Write(ctx context.Context, ws []node.Write) ([]node.Reply, error) {
	replies, err := b.Backend.Write(ctx, ws[:1])
	return replies, errors.Join(err, node.ErrOverloaded)
}

func TestBulkListsKeysWrittenBeforeAFailure(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	srv := httptest.NewServer(rest.New(failingBackend{c.backend}, api.Options{}))
	defer srv.Close()
	c.url = srv.URL
	got := c.do("DELETE", ns+"/bulk", `["a","b","c"]`)
	got.wantFailure(t, 503, `"result":{"successful_key_count":1,"unsuccessful_keys":["b","c"]}`)
	if got.header.Get("Hearsay-Bookmark") == "" {
		t.Error("the response has no bookmark, want one that names the write")
	}
}

func TestBulkDoesNotAlterText(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	c.want(`{"successful_key_count":3,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk",
		`[{"key":"a\ufffd","value":"v"},{"key":"\ud83d\ude00","value":"v"},{"key":"\\ud800","value":"v"}]`)
	for _, key := range []string{`a\ud800`, `a\udc00`, `\ud800a`, `\ud800\ud800\udc00`} {
		c.do("PUT", ns+"/bulk", `[{"key":"`+key+`","value":"w"}]`).wantFailure(t, 400, "not valid Unicode")
		c.do("DELETE", ns+"/bulk", `["`+key+`"]`).wantFailure(t, 400, "not valid Unicode")
	}
	c.do("PUT", ns+"/bulk", "[{\"key\":\"k\",\"value\":\"\xff\"}]").wantFailure(t, 400, "not UTF-8")
}

// The SDKs declare every integer as a floating-point number, and some send it as one.
func TestIntegersAsFloats(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	c.want("null", "PUT", ns+"/values/a?expiration=1900000000.0", "v")
	c.want("null", "PUT", ns+"/values/b?expiration_ttl=600.0", "v")
	c.want(`{"successful_key_count":2,"unsuccessful_keys":[]}`, "PUT", ns+"/bulk",
		`[{"key":"c","value":"v","expiration":1.9E9}, {"key":"d","value":"v","expiration_ttl":60e1}]`)
	want := fmt.Sprintf(`[{"name":"a","expiration":%d},{"name":"b","expiration":%d},`+
		`{"name":"c","expiration":%[1]d},{"name":"d","expiration":%[2]d}]`, 1900000000, apitest.Epoch+600)
	c.want(want, "GET", ns+"/keys?limit=10.0", "")
	c.want("[]", "GET", "?page=2.0&per_page=5.0", "")
}
