package rest_test

import (
	"testing"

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
		{"DELETE", ns + "/bulk", keyList(1001), 1},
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
