package rest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/rest"
)

const base = "/client/v4/accounts/acct1/storage/kv/namespaces"

// A testClient talks to a front end behind a real listener.
type testClient struct {
	t       *testing.T
	backend *apitest.Backend
	url     string
}

func start(t *testing.T, opt api.Options) testClient {
	t.Helper()
	b := apitest.New(t)
	srv := httptest.NewServer(rest.New(b, opt))
	t.Cleanup(srv.Close)
	return testClient{t: t, backend: b, url: srv.URL}
}

// in returns a copy of c that reports to the subtest t.
func (c testClient) in(t *testing.T) testClient {
	c.t = t
	return c
}

type response struct {
	code   int
	body   string
	header http.Header
}

// do sends a request to path. A relative path is below the account's namespaces.
func (c testClient) do(method, path, body string, header ...string) response {
	c.t.Helper()
	if !strings.HasPrefix(path, "/client/") {
		path = base + path
	}
	req, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, path, err)
	}
	req.Header.Set("Authorization", "Bearer any")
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
	return response{code: resp.StatusCode, body: string(text), header: resp.Header}
}

// want sends a request, and checks that it succeeds with the given result.
func (c testClient) want(result, method, path, body string, header ...string) response {
	c.t.Helper()
	got := c.do(method, path, body, header...)
	var env struct {
		Success  bool
		Errors   []any
		Messages []any
		Result   json.RawMessage
	}
	err := json.Unmarshal([]byte(got.body), &env)
	switch {
	case err != nil || got.code != 200:
		c.t.Errorf("%s %s: %d %s, want 200 with an envelope", method, path, got.code, got.body)
	case !env.Success:
		c.t.Errorf("%s %s: %s, want a success", method, path, got.body)
	case env.Errors == nil || env.Messages == nil:
		c.t.Errorf("%s %s: %s, want lists of errors and messages instead of null", method, path, got.body)
	case string(env.Result) != result:
		c.t.Errorf("%s %s has the result %s, want %s", method, path, env.Result, result)
	}
	return got
}

// refused sends a request, and checks that it fails with the given status, code and message.
func (c testClient) refused(status, code int, message, method, path, body string, header ...string) {
	c.t.Helper()
	got := c.do(method, path, body, header...)
	quoted, err := json.Marshal(message)
	if err != nil {
		c.t.Fatal(err)
	}
	want := fmt.Sprintf(`{"success":false,"errors":[{"code":%d,"message":%s}],"messages":[],"result":null}`+"\n", code, quoted)
	if got.code != status || got.body != want {
		c.t.Errorf("%s %s: %d %s, want %d %s", method, path, got.code, got.body, status, want)
	}
}

// wantFailure checks that r is an error with the status, and that its body contains part.
func (r response) wantFailure(t *testing.T, status int, part string) {
	t.Helper()
	if r.code != status {
		t.Errorf("got %d %.300s, want the status %d", r.code, r.body, status)
	}
	for _, want := range []string{`"success":false`, part} {
		if !strings.Contains(r.body, want) {
			t.Errorf("got %.300s, want %s in it", r.body, want)
		}
	}
}

// decode sends a request that must succeed, and decodes the response into envelope.
func (c testClient) decode(method, path, body string, envelope any) {
	c.t.Helper()
	got := c.do(method, path, body)
	if got.code != 200 {
		c.t.Fatalf("%s %s: %d %s, want 200", method, path, got.code, got.body)
	}
	if err := json.Unmarshal([]byte(got.body), envelope); err != nil {
		c.t.Fatalf("%s %s: %v in %s", method, path, err, got.body)
	}
}

// create returns the relative path of a new namespace.
func (c testClient) create(title string) string {
	c.t.Helper()
	var env struct {
		Result struct{ ID string }
	}
	c.decode("POST", "", fmt.Sprintf(`{"title":%q}`, title), &env)
	if env.Result.ID == "" {
		c.t.Fatalf("create %q: the namespace has no ID", title)
	}
	return "/" + env.Result.ID
}

func TestRoutes(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	for _, path := range []string{
		"/client/v4", "/client/v4/", "/client/v4/users", "/client/v4/accounts/acct1",
		"/client/v4/accounts/{account}/storage/kv", "/client/v4/accounts/acct1/storage/kv/namespacesX",
		ns + "/", ns + "/id", ns + "/{key}", ns + "/keys/more", ns + "/bulk/put", ns + "/bulk/",
	} {
		for _, method := range []string{"GET", "DELETE"} {
			c.refused(404, 7000, "No route for that URI", method, path, "")
		}
	}
	c.refused(405, 10405, "Method not allowed for this URI", "PATCH", "", "")
	c.refused(405, 10405, "Method not allowed for this URI", "POST", ns+"/values/k", "v")
	c.refused(405, 10405, "Method not allowed for this URI", "PUT", ns+"/bulk/get", "[]")
	c.want(fmt.Sprintf(`{"id":"%s","title":"n","supports_url_encoding":true}`, ns[1:]), "GET", ns, "")
}

// TestEmptyIdentifiers sends requests whose account ID or namespace ID is empty.
func TestEmptyIdentifiers(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	const noAccount = "/client/v4/accounts//storage/kv/namespaces"
	const noNamespace = base + "/"
	for _, request := range []struct{ method, path, body string }{
		{"GET", noAccount, ""},
		{"POST", noAccount, `{"title":"t"}`},
		{"GET", noAccount + ns, ""},
		{"PUT", noAccount + ns, `{"title":"t"}`},
		{"DELETE", noAccount + ns, ""},
		{"GET", noAccount + ns + "/keys", ""},
		{"GET", noAccount + ns + "/values/k", ""},
		{"PUT", noAccount + ns + "/values/k", "v"},
		{"DELETE", noAccount + ns + "/values/k", ""},
		{"GET", noAccount + ns + "/metadata/k", ""},
		{"PUT", noAccount + ns + "/bulk", `[{"key":"k","value":"v"}]`},
		{"POST", noAccount + ns + "/bulk/get", `{"keys":["k"]}`},
		{"GET", noNamespace + "/keys", ""},
		{"PUT", noNamespace + "/values/k", "v"},
		{"POST", noNamespace + "/bulk/delete", `["k"]`},
	} {
		message := "Could not route to " + request.path + ", perhaps your object identifier is invalid?"
		c.refused(400, 7003, message, request.method, request.path, request.body)
	}
	if got := c.keys(ns, ""); len(got) != 0 {
		t.Errorf("requests without an account wrote %q", got)
	}
	c.want(fmt.Sprintf(`[{"id":"%s","title":"n","supports_url_encoding":true}]`, ns[1:]), "GET", "", "")
}

// TestAccount sends the requests by which wrangler finds its user and accounts.
func TestAccount(t *testing.T) {
	c := start(t, api.Options{})
	const v4 = "/client/v4"
	c.want(`[{"id":"local","status":"accepted","account":{"id":"local","name":"local"},"roles":[]}]`, "GET", v4+"/memberships?page=1", "")
	c.want(`[{"id":"local","name":"local"}]`, "GET", v4+"/accounts?page=1", "")
	c.want(`[]`, "GET", v4+"/memberships?page=2", "")
	c.want(`[]`, "GET", v4+"/accounts?page=2", "")
	c.want(`{"id":"local","email":"local@localhost"}`, "GET", v4+"/user", "")
	c.want(`{"id":"local","status":"active"}`, "GET", v4+"/user/tokens/verify", "")
	c.refused(405, 10405, "Method not allowed for this URI", "POST", v4+"/accounts", "{}")
	const onePage = `"result_info":{"page":1,"per_page":20,"count":1,"total_count":1,"total_pages":1}`
	if got := c.do("GET", v4+"/accounts", "").body; !strings.Contains(got, onePage) {
		t.Errorf("accounts = %s, want the count of one page", got)
	}
}

func TestUnknownNamespace(t *testing.T) {
	c := start(t, api.Options{})
	const ns = "/0123456789abcdef0123456789abcdef"
	tests := []struct{ op, method, path, body string }{
		{"get namespace", "GET", ns, ""},
		{"", "PUT", ns, `{"title":"t"}`},
		{"", "DELETE", ns, ""},
		{"list keys", "GET", ns + "/keys", ""},
		{"get", "GET", ns + "/values/k", ""},
		{"put", "PUT", ns + "/values/k", "v"},
		{"remove key", "DELETE", ns + "/values/k", ""},
		{"get", "GET", ns + "/metadata/k", ""},
		{"bulk put", "PUT", ns + "/bulk", `[{"key":"k","value":"v"}]`},
		{"bulk delete", "DELETE", ns + "/bulk", `["k"]`},
		{"bulk delete", "POST", ns + "/bulk/delete", `["k"]`},
		{"bulk get keys", "POST", ns + "/bulk/get", `{"keys":["k"]}`},
		{"list keys", "GET", "/system%2Fnamespaces/keys", ""},
		{"get", "GET", "/system/values/k", ""},
	}
	for _, tt := range tests {
		message := "namespace not found"
		if tt.op != "" {
			message = tt.op + ": 'namespace not found'"
		}
		c.refused(404, 10013, message, tt.method, tt.path, tt.body)
	}
}

func TestResponsesNameNodeAndVersion(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	put := c.want("null", "PUT", ns+"/values/k", "v").header
	get := c.do("GET", ns+"/values/k", "").header
	metadata := c.want("null", "GET", ns+"/metadata/k", "").header
	version := put.Get("Hearsay-Version")
	if version == "" {
		t.Error("a write has no version")
	}
	if got := get.Get("Hearsay-Version"); got != version {
		t.Errorf("the value has the version %q, want %q", got, version)
	}
	if got := metadata.Get("Hearsay-Version"); got != version {
		t.Errorf("the metadata has the version %q, want %q", got, version)
	}
	deleted := c.want("null", "DELETE", ns+"/values/k", "").header.Get("Hearsay-Version")
	if got := c.do("GET", ns+"/values/k", "").header.Get("Hearsay-Version"); got != deleted {
		t.Errorf("a deleted key has the version %q, want %q", got, deleted)
	}
	if put.Get("Hearsay-Consistency") != "region" {
		t.Errorf("consistency of a write is %q, want region", put.Get("Hearsay-Consistency"))
	}
	if get.Get("Hearsay-Region") != "fra" || get.Get("Hearsay-Node") != "fra-1" {
		t.Errorf("the response came from %q in %q, want fra-1 in fra", get.Get("Hearsay-Node"), get.Get("Hearsay-Region"))
	}
}
