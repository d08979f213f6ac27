package pebblestore

import (
	"bytes"
	"cmp"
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
			Start: clock.Timestamp{Wall: clock.Time(rapid.Int64Range(0, 1<<63-1).Draw(t, "wall")), Logical: rapid.Uint32().Draw(t, "logical")},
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
		want = cmp.Or(want, cmp.Compare(m, n))
		if got := bytes.Compare(rowKey(o, m), rowKey(p, n)); got != want {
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

// fullRecord returns the record of an entry with the greatest causal context and bookmark.
func fullRecord() []byte {
	return entryRecord(newEncoder(), &store.Entry{
		Metadata: []byte("{}"), Expires: 1, Seq: 1 << 40, Request: "r",
		Context:  contextOf(store.MaxContextVersions),
		Bookmark: bookmarkOf(store.MaxDots),
		Version:  store.Version{Timestamp: clock.Timestamp{Wall: 1 << 40}, Origin: store.Origin{Node: "fra"}},
	})
}

func TestTruncatedEntryIsRefused(t *testing.T) {
	whole := fullRecord()
	if _, err := parseEntry(store.Key{}, whole); err != nil {
		t.Fatalf("parseEntry of a whole record = %v", err)
	}
	for n := range whole {
		if e, err := parseEntry(store.Key{}, whole[:n]); err == nil {
			t.Errorf("parseEntry of the first %d of %d bytes = %v, want an error", n, len(whole), e)
		}
	}
}

func TestMalformedEntryIsRefused(t *testing.T) {
	// The encoder cannot produce most of these records, so they are assembled from pieces of
	// MessagePack.
	const (
		null      = "\xc0"
		zero, one = "\x00", "\x01"
		minusOne  = "\xff"
		twoTo32   = "\xcf\x00\x00\x00\x01\x00\x00\x00\x00"
		twoTo63   = "\xcf\x80\x00\x00\x00\x00\x00\x00\x00"
		arrayOf4  = "\x94"
		arrayOf9  = "\x99"
		stringOf1 = "\xa1"
		bytesOf1  = "\xc4\x01"
		bytesOf9  = "\xc4\x09"
		bytesOf4G = "\xc6\xff\xff\xff\xff"

		timestamp  = one + zero  // wall time and logical time
		impliedKey = null + null // namespace and name
		tombstone  = impliedKey + null
	)
	// entry returns a record with these bytes for its timestamp, and for its key and value.
	entry := func(timestamp, keyAndValue string) []byte {
		const (
			origin = arrayOf4 + stringOf1 + "n" + one + zero + zero // node, start and nonce
			seq    = one
			rest   = null + zero + null + null + null // metadata, expiration, request, context and bookmark
		)
		version := arrayOf4 + origin + seq + timestamp
		return append([]byte{recordFormat}, arrayOf9+version+keyAndValue+rest...)
	}
	if e, err := parseEntry(store.Key{}, entry(timestamp, tombstone)); err != nil || !e.Tombstone {
		t.Fatalf("parseEntry of a tombstone = %v, %v", e, err)
	}

	malformed := map[string][]byte{
		"unknown format":         append([]byte{recordFormat + 1}, fullRecord()[1:]...),
		"a byte too many":        append(fullRecord(), 0),
		"too many versions":      entryRecord(newEncoder(), &store.Entry{Context: contextOf(store.MaxContextVersions + 1)}),
		"too many dots":          entryRecord(newEncoder(), &store.Entry{Bookmark: bookmarkOf(store.MaxDots + 1)}),
		"empty manifest":         entryRecord(newEncoder(), &store.Entry{Manifest: &store.Manifest{}}),
		"another key":            entry(timestamp, null+stringOf1+"k"+null),
		"tombstone with a value": entry(timestamp, tombstone+bytesOf1+"v"),
		"wall time too large":    entry(twoTo63+zero, tombstone),
		"logical time too large": entry(one+twoTo32, tombstone),
		"length past the end":    entry(timestamp, impliedKey+bytesOf9+"v"),
		"length of 4 GiB":        entry(timestamp, impliedKey+bytesOf4G),
		"signed number":          entry(minusOne+zero, tombstone),
	}
	for name, b := range malformed {
		if e, err := parseEntry(store.Key{}, b); err == nil {
			t.Errorf("%s: parseEntry = %v, want an error", name, e)
		}
	}
}

func TestRecordOfTheWrongLengthIsRefused(t *testing.T) {
	if err := parse([]byte{recordFormat, 1, 1}, func(r *record) { r.Uint("", new(uint64)) }); err == nil {
		t.Error("parse of a number with a byte too many = nil, want an error")
	}
	if err := parse([]byte{recordFormat, 1}, func(r *record) { r.Timestamp("", new(clock.Timestamp)) }); err == nil {
		t.Error("parse of a timestamp without a logical part = nil, want an error")
	}
}

func TestMalformedKeyIsRefused(t *testing.T) {
	withoutTextEnd := []string{"", "x", "e", "e\x00", "ea\x00", "ea\x00\x02", "ea" + textZero}
	for _, k := range withoutTextEnd {
		if got, err := parseKey(entryPrefix, []byte(k)); err == nil {
			t.Errorf("parseKey(%q) = %q, want an error", k, got)
		}
	}
	shortIncarnation := strings.Repeat("1", incarnationSize-1)
	for _, k := range []string{"", "x", "w", "wa" + textEnd, "wa" + textEnd + shortIncarnation} {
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
	inFormat1 := []byte{1, 1, 0} // the format, followed by a timestamp
	if err := errors.Join(s.db.Set([]byte{kindNewest}, inFormat1, nil), s.Close()); err != nil {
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
