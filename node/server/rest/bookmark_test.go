package rest_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

// Every response has a bookmark that covers what the client has seen, including absent and deleted
// keys.
func TestEveryResponseHasABookmark(t *testing.T) {
	c := start(t, api.Options{})
	key := c.backend.BookmarkKey()
	ns := c.create("notes")
	var last uint64 // number of the node's last write
	bookmark := func(method, path, body string, code int, header ...string) store.Bookmark {
		t.Helper()
		got := c.do(method, path, body, header...)
		if got.code != code {
			t.Errorf("%s %s: %d %s, want %d", method, path, got.code, got.body, code)
		}
		b, err := key.Open(got.header.Get("Hearsay-Bookmark"))
		if err != nil || len(b.Dots) != 1 {
			t.Fatalf("%s %s: bookmark %+v, %v, want one dot", method, path, b, err)
		}
		return b
	}
	for _, write := range []struct{ method, path, body string }{
		{"PUT", ns + "/values/k", "v"},
		{"PUT", ns + "/bulk", `[{"key":"a","value":"1"},{"key":"b","value":"2"}]`},
		{"POST", ns + "/bulk/delete", `["b"]`},
		{"DELETE", ns + "/values/a", ""},
		{"PUT", ns, `{"title":"renamed"}`},
		{"POST", "", `{"title":"another"}`},
	} {
		seq := bookmark(write.method, write.path, write.body, 200).Dots[0].Seq
		if seq <= last {
			t.Errorf("%s %s: bookmark of write %d after %d", write.method, write.path, seq, last)
		}
		last = seq
	}
	ofK := bookmark("GET", ns+"/values/k", "", 200)
	// A bookmark that already names the last write must not go back.
	upToDate := key.Seal(ofK.WithWrite(store.Version{Timestamp: ofK.MaxTimestamp(), Origin: ofK.Dots[0].Origin}, last))
	for _, read := range []struct {
		method, path, body string
		code               int
	}{
		{"GET", "", "", 200},
		{"GET", ns, "", 200},
		{"GET", ns + "/keys", "", 200},
		{"GET", ns + "/values/a", "", 404},
		{"GET", ns + "/metadata/k", "", 200},
		{"POST", ns + "/bulk/get", `{"keys":["a"]}`, 200},
	} {
		got := bookmark(read.method, read.path, read.body, read.code).Dots[0].Seq
		if least := ofK.Dots[0].Seq; got < least {
			t.Errorf("%s %s: bookmark of write %d, want at least that of the rename, %d", read.method, read.path, got, least)
		}
		got = bookmark(read.method, read.path, read.body, read.code, "Hearsay-Bookmark", upToDate).Dots[0].Seq
		if got != last {
			t.Errorf("%s %s: bookmark of write %d, want the one of the request, %d", read.method, read.path, got, last)
		}
	}
}

// Readers of a write inherit the bookmark of its writer.
func TestWritesCarryTheirBookmark(t *testing.T) {
	c := start(t, api.Options{})
	key := c.backend.BookmarkKey()
	ns := c.create("notes")
	first := c.do("PUT", ns+"/values/first", "v")
	seen, err := key.Open(first.header.Get("Hearsay-Bookmark"))
	if err != nil {
		t.Fatal(err)
	}
	// The node has every write up to the resolved timestamp.
	seen.Through = seen.MaxTimestamp()
	seen.Dots = nil
	c.backend.Advance(time.Second)
	c.backend.Step()
	for _, write := range []struct{ method, path, body string }{
		{"PUT", ns + "/values/k", "v"},
		{"PUT", ns + "/bulk", `[{"key":"k","value":"1"}]`},
		{"POST", ns + "/bulk/delete", `["k"]`},
		{"DELETE", ns + "/values/k", ""},
	} {
		if got := c.do(write.method, write.path, write.body, "Hearsay-Bookmark", key.Seal(seen)); got.code != 200 {
			t.Fatalf("%s %s: %d %s", write.method, write.path, got.code, got.body)
		}
		v := c.backend.View()
		e, err := v.ReadView.Entries.Get(store.Key{Namespace: strings.TrimPrefix(ns, "/"), Name: "k"})
		v.Close()
		if err != nil || !e.Bookmark.Equal(seen) {
			t.Errorf("%s %s: the entry says that its writer had seen %+v (%v), want %+v", write.method, write.path, e, err, seen)
		}
	}
	if got := c.do("PUT", ns+"/values/k", "v", "Hearsay-Bookmark", "x"); got.code != 400 {
		t.Errorf("put with a bad bookmark: %d %s, want 400", got.code, got.body)
	}
}

// Each entry stores the bookmark, so 200 small writes with a bookmark of 11 kB are more than two
// slices.
func TestBulkSliceCountsTheBookmark(t *testing.T) {
	c := start(t, api.Options{})
	ns := c.create("n")
	before := len(c.backend.BatchSizes())
	bookmark := c.backend.BookmarkKey().Seal(apitest.BookmarkOfOrigins(160, time.Unix(apitest.Epoch, 0)))
	keys := keyList(200)
	if got := c.do("DELETE", ns+"/bulk", keys, "Hearsay-Bookmark", bookmark); got.code != 200 {
		t.Fatalf("bulk delete: %d %s", got.code, got.body)
	}
	if got := c.backend.BatchSizes()[before:]; len(got) != 3 {
		t.Errorf("the deletes went in slices of %v, want three slices", got)
	}
}
