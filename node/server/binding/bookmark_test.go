package binding_test

import (
	"testing"

	"hearsay/store"
)

func TestEveryResponseHasABookmark(t *testing.T) {
	c := dev(t)
	key := c.backend.BookmarkKey()
	bookmark := ""
	var had store.Bookmark
	for _, step := range []struct {
		method, path, body string
		writes             bool
		status             string
	}{
		{"PUT", "/k", "v", true, "200 OK"},
		{"GET", "/k", "", false, "200 OK"},
		{"GET", "/", "", false, "200 OK"},
		{"POST", "/bulk/get", `{"keys":["k"]}`, false, "200 OK"},
		{"DELETE", "/k", "", true, "200 OK"},
		{"GET", "/k", "", false, "404 Not Found"},
	} {
		got := c.do(step.method, step.path, step.body, "Hearsay-Bookmark", bookmark)
		if bookmark == "" {
			got = c.do(step.method, step.path, step.body)
		}
		bookmark = got.header.Get("Hearsay-Bookmark")
		b, err := key.Open(bookmark)
		if err != nil || got.status != step.status || len(b.Dots) != 1 {
			t.Fatalf("%s %s: %s with bookmark %+v, %v, want %s with one dot", step.method, step.path, got.status, b, err, step.status)
		}
		if more := b.MaxTimestamp().Compare(had.MaxTimestamp()) > 0; more != step.writes {
			t.Errorf("%s %s: bookmark %+v after %+v, want a later one: %v", step.method, step.path, b, had, step.writes)
		}
		had = b
	}
	c.want("400 Invalid Hearsay-Bookmark: not a bookmark of this cluster: damaged or truncated. Leave it out to start a new session.",
		"", "GET", "/k", "", "Hearsay-Bookmark", "x")
}
