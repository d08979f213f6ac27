package pebblestore

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

// texts consist of the bytes that the encoding treats specially.
var texts = rapid.StringOfN(rapid.SampledFrom([]rune{0, 1, 2, 'a', 0xff}), 0, 5, -1)

func TestKeyOrder(t *testing.T) {
	keys := rapid.Custom(func(t *rapid.T) store.Key {
		return store.Key{Namespace: texts.Draw(t, "namespace"), Name: texts.Draw(t, "name")}
	})
	rapid.Check(t, func(t *rapid.T) {
		k, l := keys.Draw(t, "k"), keys.Draw(t, "l")
		if got, want := bytes.Compare(entryKey(k), entryKey(l)), k.Compare(l); got != want {
			t.Fatalf("%q and %q encode as %x and %x, which compare as %d, want %d", k, l, entryKey(k), entryKey(l), got, want)
		}
		if got, err := parseKey(entryPrefix, entryKey(k)); err != nil || got != k {
			t.Fatalf("parseKey(entryKey(%q)) = %q, %v", k, got, err)
		}
	})
}

func TestRowsSortByOriginThenSeq(t *testing.T) {
	origins := rapid.Custom(func(t *rapid.T) store.Origin {
		return store.Origin{Node: store.NodeID(texts.Draw(t, "node")), Incarnation: store.Incarnation{
			Start: clock.Timestamp{Wall: rapid.Int64Range(0, 1<<63-1).Draw(t, "wall"), Logical: rapid.Uint32().Draw(t, "logical")},
			Nonce: rapid.Uint32().Draw(t, "nonce"),
		}}
	})
	rapid.Check(t, func(t *rapid.T) {
		o, p := origins.Draw(t, "o"), origins.Draw(t, "p")
		m, n := rapid.Uint64().Draw(t, "m"), rapid.Uint64().Draw(t, "n")
		want := o.Compare(p)
		if got := bytes.Compare(originKey(kindVector, o), originKey(kindVector, p)); got != want {
			t.Fatalf("vector keys of %v and %v compare as %d, want %d", o, p, got, want)
		}
		if want == 0 {
			want = bytes.Compare([]byte{byte(m >> 56)}, []byte{byte(n >> 56)})
		}
		if got := bytes.Compare(rowKey(o, m), rowKey(p, n)); want != 0 && got != want {
			t.Fatalf("rows %v/%d and %v/%d compare as %d, want %d", o, m, p, n, got, want)
		}
		if got, _, err := parseOriginKey(originKey(kindVector, o)); err != nil || got != o {
			t.Fatalf("parseOriginKey(originKey(%v)) = %v, %v", o, got, err)
		}
	})
}

func contextOf(n int) store.CausalContext {
	v := store.Version{Origin: store.Origin{Node: "n"}}
	return store.CausalContext{Through: clock.Timestamp{Wall: 1}, Versions: slices.Repeat([]store.Version{v}, n)}
}

func bookmarkOf(n int) store.Bookmark {
	seen := store.SeenWrite{Dot: store.Dot{Origin: store.Origin{Node: "n"}, Seq: 300}}
	return store.Bookmark{Through: clock.Timestamp{Wall: 1}, Dots: slices.Repeat([]store.SeenWrite{seen}, n)}
}

func TestParseRefuses(t *testing.T) {
	whole := entryRecord(newEncoder(), &store.Entry{
		Metadata: []byte("{}"), Expires: 1, Seq: 1 << 40, Request: "r",
		Context:  contextOf(store.MaxContextVersions),
		Bookmark: bookmarkOf(store.MaxDots),
		Version:  store.Version{Timestamp: clock.Timestamp{Wall: 1 << 40}, Origin: store.Origin{Node: "fra"}},
	})
	if _, err := parseEntry(store.Key{}, whole); err != nil {
		t.Fatalf("parseEntry of a whole record = %v", err)
	}
	for n := range whole {
		if e, err := parseEntry(store.Key{}, whole[:n]); err == nil {
			t.Errorf("parseEntry of the first %d of %d bytes = %v, want an error", n, len(whole), e)
		}
	}

	// entry returns a record with these bytes for its timestamp, and for its key and content.
	entry := func(timestamp, content string) []byte {
		return []byte("\x02\x99\x94\x94\xa1n\x01\x00\x00\x01" + timestamp + content + "\xc0\x00\xc0\xc0\xc0")
	}
	const timestamp, tombstone = "\x01\x00", "\xc0\xc0\xc0"
	if e, err := parseEntry(store.Key{}, entry(timestamp, tombstone)); err != nil || !e.Tombstone {
		t.Fatalf("parseEntry of a tombstone = %v, %v", e, err)
	}
	entries := map[string][]byte{
		"unknown format":         append([]byte{recordFormat + 1}, whole[1:]...),
		"a byte too many":        append(slices.Clone(whole), 0),
		"too many versions":      entryRecord(newEncoder(), &store.Entry{Context: contextOf(store.MaxContextVersions + 1)}),
		"too many dots":          entryRecord(newEncoder(), &store.Entry{Bookmark: bookmarkOf(store.MaxDots + 1)}),
		"empty manifest":         entryRecord(newEncoder(), &store.Entry{Manifest: &store.Manifest{}}),
		"another key":            entry(timestamp, "\xc0\xa1k\xc0"),
		"tombstone with a value": entry(timestamp, tombstone+"\xc4\x01v"),
		"wall time too large":    entry("\xcf\x80\x00\x00\x00\x00\x00\x00\x00\x00", tombstone),
		"logical time too large": entry("\x01\xcf\x00\x00\x00\x01\x00\x00\x00\x00", tombstone),
		"length past the end":    entry(timestamp, "\xc0\xc0\xc4\x09v"),
		"length of 4 GiB":        entry(timestamp, "\xc0\xc0\xc6\xff\xff\xff\xff"),
		"signed number":          entry("\xff\x00", tombstone),
	}
	for name, b := range entries {
		if e, err := parseEntry(store.Key{}, b); err == nil {
			t.Errorf("%s: parseEntry = %v, want an error", name, e)
		}
	}

	if err := parse([]byte{recordFormat, 1, 1}, func(r *record) { r.Uint("", new(uint64)) }); err == nil {
		t.Error("parse of a number with a byte too many = nil, want an error")
	}
	if err := parse([]byte{recordFormat, 1}, func(r *record) { r.Timestamp("", new(clock.Timestamp)) }); err == nil {
		t.Error("parse of a timestamp without a logical part = nil, want an error")
	}
	for _, k := range []string{"", "x", "e", "e\x00", "ea\x00", "ea\x00\x02", "ea\x00\xff"} {
		if got, err := parseKey(entryPrefix, []byte(k)); err == nil {
			t.Errorf("parseKey(%q) = %q, want an error", k, got)
		}
	}
	for _, k := range []string{"", "x", "w", "wa\x00\x01", "wa\x00\x01123456781234123"} {
		if got, _, err := parseOriginKey([]byte(k)); err == nil {
			t.Errorf("parseOriginKey(%q) = %v, want an error", k, got)
		}
	}
}

func TestOpenRefusesAnEarlierFormat(t *testing.T) {
	opt := DefaultOptions()
	opt.FS = vfs.NewMem()
	s, err := Open("data", opt)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.db.Set([]byte{kindNewest}, []byte{1, 1, 0}, nil), s.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := Open("data", opt); err == nil || !strings.Contains(err.Error(), "format 1, this release reads only 2") {
		t.Errorf("Open = %v, want an error with both formats", err)
	}
}

// Any record that parses must survive a round trip through encoding and parsing.
func FuzzParse(f *testing.F) {
	f.Add(entryRecord(newEncoder(), &store.Entry{Value: []byte("v"), Metadata: []byte("{}"), Expires: -1, Seq: 1}))
	f.Add(entryRecord(newEncoder(), &store.Entry{Tombstone: true, Seq: 1 << 63}))
	f.Add(entryRecord(newEncoder(), &store.Entry{Seq: 1, Request: "r", Context: contextOf(2), Bookmark: bookmarkOf(2), Value: []byte("v")}))
	f.Add(rowRecord(newEncoder(), store.Row{Seq: 1, Key: store.Key{Namespace: "ns", Name: "a"}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if e, err := parseEntry(store.Key{}, b); err == nil {
			again, err := parseEntry(store.Key{}, entryRecord(newEncoder(), e))
			if err != nil || !reflect.DeepEqual(again, e) {
				t.Errorf("entry of %x: %+v, encoded and parsed: %+v, %v", b, e, again, err)
			}
		}
		if r, err := parseRow(1, b); err == nil {
			if again, err := parseRow(1, rowRecord(newEncoder(), r)); err != nil || again != r {
				t.Errorf("row of %x: %+v, encoded and parsed: %+v, %v", b, r, again, err)
			}
		}
		if k, err := parseKey(entryPrefix, b); err == nil && !bytes.Equal(entryKey(k)[1:], b[1:]) {
			t.Errorf("key %x parses as %q, which encodes as %x", b, k, entryKey(k))
		}
		if o, rest, err := parseOriginKey(b); err == nil && !bytes.Equal(append(originKey(b[0], o), rest...), b) {
			t.Errorf("key %x parses as %v, which encodes as %x", b, o, originKey(b[0], o))
		}
	})
}
