package rest_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/server/api"
)

func TestRequestIDIsNotReused(t *testing.T) {
	c := start(t, api.Options{})
	key := c.create("n") + "/values/k"
	longLived := key + "?expiration_ttl=99999999999"
	id := []string{"Hearsay-Request", strings.Repeat("x", node.MaxRequestID)}
	c.want("null", "PUT", longLived, "v", id...)
	c.backend.Advance(5 * time.Second)
	c.want("null", "PUT", longLived, "v", id...)
	c.do("PUT", key+"?expiration_ttl=60", "v", id...).wantFailure(t, 422, "a different write")
	c.do("PUT", longLived, "w", id...).wantFailure(t, 422, "a different write")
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
