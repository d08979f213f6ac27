package rest_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node/server/api"
)

func TestReadsRespectMaxStaleness(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("notes")
	c.want("null", "PUT", ns+"/values/k", "v")
	c.backend.Advance(10 * time.Second)
	reads := []struct{ method, path, body string }{
		{"GET", "", ""},
		{"GET", ns, ""},
		{"GET", ns + "/keys", ""},
		{"GET", ns + "/values/k", ""},
		{"GET", ns + "/metadata/k", ""},
		{"POST", ns + "/bulk/get", `{"keys":["k"]}`},
	}
	for _, read := range reads {
		got := c.do(read.method, read.path, read.body, "Hearsay-Max-Staleness", "10", "Hearsay-Wait", "0")
		got.wantFailure(t, 503, "may be missing writes from the last 10.5s")
		if got.header.Get("Retry-After") == "" {
			t.Errorf("%s %s with a limit of 10 s has no Retry-After", read.method, read.path)
		}
		got = c.do(read.method, read.path, read.body, "Hearsay-Max-Staleness", "10.5", "Hearsay-Wait", "0")
		if staleness := got.header.Get("Hearsay-Staleness"); got.code != 200 || staleness != "10.500" {
			t.Errorf("%s %s with a limit of 10.5 s: %d %s with staleness %q, want 200 and 10.500",
				read.method, read.path, got.code, got.body, staleness)
		}
	}
	got := c.do("GET", ns+"/values/k", "", "Hearsay-Max-Staleness", "2s")
	if got.code != 400 || !strings.Contains(got.body, "such as 2 or 0.5") {
		t.Errorf("get with a bad header: %d %s, want a 400 that says what is wanted", got.code, got.body)
	}
	c.want("null", "PUT", ns+"/values/k", "w", "Hearsay-Max-Staleness", "0", "Hearsay-Wait", "0")
}
