package kv_test

import (
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

func namesOf(page kv.Page) (names []string) {
	for _, k := range page.Keys {
		names = append(names, k.Name)
	}
	return names
}

// listAll lists all keys with the prefix, in pages of up to limit keys.
func listAll(t *testing.T, v *kv.View, prefix string, limit int) (all []string, pages int) {
	t.Helper()
	cursor := ""
	for {
		page, err := v.List(ns, prefix, limit, cursor)
		if err != nil {
			t.Fatalf("List(%q, %d, %q): %v", prefix, limit, cursor, err)
		}
		if len(page.Keys) > limit {
			t.Fatalf("List(%q, %d, %q) has %d keys", prefix, limit, cursor, len(page.Keys))
		}
		all = append(all, namesOf(page)...)
		pages++
		if page.Cursor == "" {
			return all, pages
		}
		cursor = page.Cursor
	}
}

func TestListIsInByteOrder(t *testing.T) {
	b := apitest.New(t)
	sorted := []string{"\x00", "!", "%", ", ", "\\", "_", "a", "a/1", "a:1", "a:2", "b", "é", "\uffee", "\U0001f913"}
	for _, k := range slices.Backward(sorted) {
		put(t, b, k, "v")
	}
	accept(t, b, node.Write{Key: store.Key{Namespace: ns + "0", Name: "another namespace"}})
	tests := []struct {
		prefix string
		want   []string
	}{
		{"", sorted},
		{"a", []string{"a", "a/1", "a:1", "a:2"}},
		{"a:", []string{"a:1", "a:2"}},
		{"A", nil},
		{"%", []string{"%"}},
		{"_", []string{"_"}},
		{"\U0001f913", []string{"\U0001f913"}},
		{strings.Repeat("p", 512), nil},
	}
	v := viewOf(t, b)
	for _, tt := range tests {
		for limit := 1; limit <= len(sorted)+1; limit++ {
			got, pages := listAll(t, v, tt.prefix, limit)
			if !slices.Equal(got, tt.want) {
				t.Errorf("List(%q) by %d = %q, want %q", tt.prefix, limit, got, tt.want)
			}
			if want := max(1, (len(tt.want)+limit-1)/limit); pages != want {
				t.Errorf("List(%q) by %d took %d pages, want %d without an empty last page", tt.prefix, limit, pages, want)
			}
		}
	}
}

func TestListOmitsDeletedAndExpired(t *testing.T) {
	b := apitest.New(t)
	v := viewOf(t, b)
	for _, p := range []kv.Put{
		{Namespace: ns, Key: "brief", TTL: "60"},
		{Namespace: ns, Key: "deleted"},
		{Namespace: ns, Key: "lasting", TTL: "61", Metadata: []byte(`{"a":1}`)},
	} {
		w, err := v.Put(p)
		if err != nil {
			t.Fatalf("Put(%q): %v", p.Key, err)
		}
		accept(t, b, w)
	}
	accept(t, b, node.Write{Key: store.Key{Namespace: ns, Name: "deleted"}, Delete: true})
	b.Advance(60 * time.Second)
	page, err := viewOf(t, b).List(ns, "", 10, "")
	if err != nil || len(page.Keys) != 1 {
		t.Fatalf("List = %v, %v, want one key", page, err)
	}
	want := kv.Listed{Name: "lasting", Expires: epoch + 61, Metadata: []byte(`{"a":1}`)}
	if got := page.Keys[0]; !reflect.DeepEqual(got, want) {
		t.Errorf("List shows %+v, want %+v", got, want)
	}
}

// A continued listing shows writes since its last page, if their keys come after the cursor.
func TestListContinuesAfterItsCursor(t *testing.T) {
	b := apitest.New(t)
	put(t, b, "b", "")
	put(t, b, "d", "")
	page, err := viewOf(t, b).List(ns, "", 1, "")
	if err != nil || page.Cursor == "" {
		t.Fatalf("List = %v, %v, want a cursor", page, err)
	}
	accept(t, b, node.Write{Key: store.Key{Namespace: ns, Name: "b"}, Delete: true})
	put(t, b, "a", "")
	put(t, b, "c", "")

	// A cursor is not tied to its prefix: it only moves the start.
	for prefix, want := range map[string][]string{"": {"c", "d"}, "a": nil, "c": {"c"}, "d": {"d"}, "e": nil} {
		next, err := viewOf(t, b).List(ns, prefix, 10, page.Cursor)
		if err != nil {
			t.Fatal(err)
		}
		if got := namesOf(next); !slices.Equal(got, want) {
			t.Errorf("List(%q) after b = %q, want %q", prefix, got, want)
		}
		if next.Cursor != "" {
			t.Errorf("List(%q) after b has a cursor, want the last page", prefix)
		}
	}
}

func TestListVisitsABoundedNumberOfTombstones(t *testing.T) {
	const tombstones = 10_000
	b := apitest.New(t)
	ws := make([]node.Write, tombstones)
	for i := range ws {
		ws[i] = node.Write{Key: store.Key{Namespace: ns, Name: fmt.Sprintf("%06d", i)}, Delete: true}
	}
	accept(t, b, ws...)
	put(t, b, "z", "")
	v := viewOf(t, b)
	page, err := v.List(ns, "", 10, "")
	if err != nil {
		t.Fatal(err)
	}
	if len(page.Keys) != 0 || page.Cursor == "" {
		t.Errorf("List before %d tombstones = %v, want an empty page and a cursor", tombstones, page)
	}
	got, pages := listAll(t, v, "", 10)
	if want := []string{"z"}; !slices.Equal(got, want) {
		t.Errorf("List of all = %q, want %q", got, want)
	}
	const visitsPerPage = 4096
	if want := tombstones/visitsPerPage + 1; pages != want {
		t.Errorf("List of all took %d pages, want %d", pages, want)
	}
}

func TestListRefuses(t *testing.T) {
	encode := base64.RawURLEncoding.EncodeToString
	longPrefix := kv.Error{Status: 414, Code: kv.CodeInvalid, Reason: "UTF-8 encoded length of 513 exceeds key length limit of 512."}
	badCursor := invalid("Invalid cursor. Please use the cursor from the previous page, or omit it to start from the beginning.")
	tests := []struct {
		name, prefix, cursor string
		want                 kv.Error
	}{
		{"long prefix", strings.Repeat("p", 513), "", longPrefix},
		{"cursor is not base64", "", "!", badCursor},
		{"cursor is too long", "", encode(make([]byte, 513)), badCursor},
		{"cursor is not UTF-8", "", encode([]byte("\xff")), badCursor},
	}
	v := viewOf(t, apitest.New(t))
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := v.List(ns, tt.prefix, 10, tt.cursor)
			wantRefusal(t, "List", err, tt.want)
		})
	}
}

func TestParseLimit(t *testing.T) {
	for text, want := range map[string]int{"": 1000, "1": 1, "1000": 1000, "10.9": 10} {
		if got, err := kv.ParseLimit("limit", text); got != want || err != nil {
			t.Errorf("ParseLimit(%q) = %d, %v, want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"0":    "Invalid key_count_limit of 0. Please specify an integer greater than 0.",
		"-1":   "Invalid key_count_limit of -1. Please specify an integer greater than 0.",
		"many": "Invalid key_count_limit of many. Please specify an integer greater than 0.",
		"1001": "Invalid key_count_limit of 1001. Please specify an integer less than 1000.",
	} {
		_, err := kv.ParseLimit("key_count_limit", text)
		wantRefusal(t, "ParseLimit("+text+")", err, invalid(want))
	}
}
