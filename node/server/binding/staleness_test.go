package binding_test

import (
	"testing"
	"time"
)

func TestReadsRespectMaxStaleness(t *testing.T) {
	c := dev(t)
	c.want("200 OK", "", "PUT", "/k", "v")
	c.backend.Advance(10 * time.Second)
	const refusal = "503 The node may be missing writes from the last 10.5s, but Hearsay-Max-Staleness allows 10s (waited 0s). " +
		"Please try again, ask another node, or allow more staleness."
	reads := []struct{ method, path, body string }{
		{"GET", "/k", ""},
		{"GET", "/", ""},
		{"POST", "/bulk/get", `{"keys":["k"]}`},
	}
	for _, read := range reads {
		got := c.do(read.method, read.path, read.body, "Hearsay-Max-Staleness", "10", "Hearsay-Wait", "0")
		if got.status != refusal || got.header.Get("Retry-After") == "" {
			t.Errorf("%s %s with a limit of 10 s: %s, Retry-After %q, want %s",
				read.method, read.path, got.status, got.header.Get("Retry-After"), refusal)
		}
		got = c.do(read.method, read.path, read.body, "Hearsay-Max-Staleness", "10.5", "Hearsay-Wait", "0")
		if staleness := got.header.Get("Hearsay-Staleness"); got.status != "200 OK" || staleness != "10.500" {
			t.Errorf("%s %s with a limit of 10.5 s: %s with staleness %q, want 200 and 10.500",
				read.method, read.path, got.status, staleness)
		}
	}
	c.want("200 OK", "", "PUT", "/k", "w", "Hearsay-Max-Staleness", "0", "Hearsay-Wait", "0")
	c.want("200 OK", "", "DELETE", "/k", "", "Hearsay-Max-Staleness", "0", "Hearsay-Wait", "0")
}
