package rest_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/server/api"
)

func TestUnconfirmedWriteFails(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	for _, q := range []struct {
		method, path, body string
		confirmed          int // slices of a bulk write
	}{
		{"PUT", ns + "/values/k", "v", 0},
		{"DELETE", ns + "/values/k", "", 0},
		{"PUT", ns + "/bulk", `[{"key":"k","value":"v"}]`, 0},
		{"DELETE", ns + "/bulk", "[" + strings.Repeat(`"k",`, 1000) + `"last"]`, 1},
		{"POST", "", `{"title":"m"}`, 0},
		{"PUT", ns, `{"title":"m"}`, 0},
		{"DELETE", ns, "", 0},
		{"PUT", ns + "/profile", `{"profile":"fast"}`, 0},
	} {
		c.backend.FailAfter(q.confirmed, &node.UnconfirmedError{Required: node.AckAll, Reached: node.AckRegion})
		got := c.do(q.method, q.path, q.body, "Hearsay-Write", "all")
		got.wantFailure(t, 504, "did not reach the level all in time, but it may still take effect")
	}
}

func TestRequestIDIsNotReused(t *testing.T) {
	c := start(t, api.Options{})
	key := c.create("n") + "/values/k"
	id := []string{"Hearsay-Request", strings.Repeat("x", node.MaxRequestID)}
	c.want("null", "PUT", key+"?expiration_ttl=99999999999", "v", id...)
	c.backend.Advance(5 * time.Second)
	c.want("null", "PUT", key+"?expiration_ttl=99999999999", "v", id...)
	c.do("PUT", key+"?expiration_ttl=60", "v", id...).wantFailure(t, 422, "a different write")
	c.do("PUT", key+"?expiration_ttl=99999999999", "w", id...).wantFailure(t, 422, "a different write")
	c.do("DELETE", key, "", id...).wantFailure(t, 422, "a different write")
	if got := c.do("GET", key, ""); got.body != "v" {
		t.Errorf("the key has %q, want the first value", got.body)
	}
}

func TestNamespaceOperationsCanBeRetried(t *testing.T) {
	c := start(t, api.Options{})
	twice := func(id, method, path, body string) {
		t.Helper()
		first := c.do(method, path, body, "Hearsay-Request", id, "Hearsay-Write", "region")
		c.backend.Advance(time.Second)
		retry := c.do(method, path, body, "Hearsay-Request", id, "Hearsay-Write", "region")
		if first.code != 200 {
			t.Fatalf("%s %s is %d %s, want 200", method, path, first.code, first.body)
		}
		if retry.code != 200 || retry.body != first.body {
			t.Errorf("the retry of %s %s is %d %s, want the same as the first, %s", method, path, retry.code, retry.body, first.body)
		}
	}
	twice("create", "POST", "", `{"title":"new"}`)
	c.do("POST", "", `{"title":"new"}`, "Hearsay-Request", "other").wantFailure(t, 400, "already exists")
	ns := c.create("n")
	twice("rename", "PUT", ns, `{"title":"m"}`)
	c.do("DELETE", ns, "", "Hearsay-Request", "rename").wantFailure(t, 422, "a different write")
	twice("delete", "DELETE", ns, "")
	c.do("DELETE", ns, "", "Hearsay-Request", "other").wantFailure(t, 404, "not found")
}
