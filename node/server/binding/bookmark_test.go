package binding_test

import (
	"testing"

	"hearsay/store"
)

func TestEveryResponseHasABookmark(t *testing.T) {
	c := dev(t)
	key := c.backend.BookmarkKey()
	var session []string // the header of the next request
	var previous store.Bookmark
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
		got := c.do(step.method, step.path, step.body, session...)
		if got.status != step.status {
			t.Fatalf("%s %s: %s, want %s", step.method, step.path, got.status, step.status)
		}
		bookmark := got.header.Get("Hearsay-Bookmark")
		session = []string{"Hearsay-Bookmark", bookmark}
		b, err := key.Open(bookmark)
		if err != nil || len(b.Dots) != 1 {
			t.Fatalf("%s %s: bookmark %+v, %v, want one that names one write", step.method, step.path, b, err)
		}
		if later := b.MaxTimestamp().Compare(previous.MaxTimestamp()) > 0; later != step.writes {
			t.Errorf("%s %s: bookmark %+v after %+v, want a later one: %v", step.method, step.path, b, previous, step.writes)
		}
		previous = b
	}
}

func TestInvalidBookmarkIsRefused(t *testing.T) {
	c := dev(t)
	c.want("400 Invalid Hearsay-Bookmark: not a bookmark of this cluster: damaged or truncated. Leave it out to start a new session.",
		"", "GET", "/k", "", "Hearsay-Bookmark", "x")
}
