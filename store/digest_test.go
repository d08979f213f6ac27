package store_test

import (
	"fmt"
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

func TestFingerprintDependsOnEveryField(t *testing.T) {
	o := store.Origin{Node: "n", Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}, Nonce: 2}}
	whole := func() *store.Entry {
		return &store.Entry{
			Key: store.Key{Namespace: "ns", Name: "k"}, Value: []byte("v"), Metadata: []byte("m"), Expires: 3, Request: "r", Seq: 4,
			Version:  store.Version{Timestamp: clock.Timestamp{Wall: 5, Logical: 6}, Origin: o},
			Context:  store.CausalContext{Through: wall(7), MaybeThrough: wall(8), Versions: []store.Version{{Origin: o}}},
			Bookmark: store.Bookmark{Through: wall(9), Dots: []store.SeenWrite{{Dot: store.Dot{Origin: o, Seq: 1}}}},
		}
	}
	changes := map[string]func(e *store.Entry){
		"nothing":           func(*store.Entry) {},
		"namespace":         func(e *store.Entry) { e.Key.Namespace = "n" },
		"a letter moved":    func(e *store.Entry) { e.Key = store.Key{Namespace: "n", Name: "sk"} },
		"value":             func(e *store.Entry) { e.Value = []byte("w") },
		"value to metadata": func(e *store.Entry) { e.Value, e.Metadata = nil, []byte("mv") },
		"metadata":          func(e *store.Entry) { e.Metadata = nil },
		"expiration":        func(e *store.Entry) { e.Expires = 0 },
		"empty value":       func(e *store.Entry) { e.Value = nil },
		"request":           func(e *store.Entry) { e.Request = "" },
		"seq":               func(e *store.Entry) { e.Seq++ },
		"wall":              func(e *store.Entry) { e.Version.Timestamp.Wall++ },
		"logical":           func(e *store.Entry) { e.Version.Timestamp.Logical++ },
		"node":              func(e *store.Entry) { e.Version.Origin.Node = "m" },
		"nonce":             func(e *store.Entry) { e.Version.Origin.Incarnation.Nonce++ },
		"context through":   func(e *store.Entry) { e.Context.Through.Wall++ },
		"context maybe":     func(e *store.Entry) { e.Context.MaybeThrough.Wall++ },
		"context versions":  func(e *store.Entry) { e.Context.Versions = nil },
		"bookmark through":  func(e *store.Entry) { e.Bookmark.Through.Wall++ },
		"bookmark dot":      func(e *store.Entry) { e.Bookmark.Dots[0].Seq++ },
		"restored":          func(e *store.Entry) { e.Restored = &store.Restoration{} },
		"original":          func(e *store.Entry) { e.Restored = &store.Restoration{Original: e.Version} },
		"placeholder":       func(e *store.Entry) { e.Restored = &store.Restoration{Placeholder: true} },
		"tombstone": func(e *store.Entry) {
			e.Tombstone = true
			e.Value = nil
		},
		"manifest": func(e *store.Entry) {
			e.Value = nil
			e.Manifest = &store.Manifest{Size: 1, ChunkBytes: 1, Hashes: make([]store.Hash, 1)}
		},
		"chunk": func(e *store.Entry) {
			e.Value = nil
			e.Manifest = &store.Manifest{Size: 1, ChunkBytes: 1, Hashes: []store.Hash{{1}}}
		},
	}
	seen := map[store.Fingerprint]string{}
	for name, change := range changes {
		e := whole()
		change(e)
		f := e.Fingerprint()
		if other, has := seen[f]; has {
			t.Errorf("entries that differ in %q and %q have the same fingerprint", name, other)
		}
		seen[f] = name
	}
	if e, same := whole(), whole(); e.Fingerprint() != same.Fingerprint() {
		t.Error("equal entries have different fingerprints")
	}
}

func TestKeysSpreadEvenlyOverBuckets(t *testing.T) {
	// The standard deviation of a bucket's count is 10, so these limits allow for 5 to 6 times
	// that.
	const mean, least, most = 100, 50, 160
	counts := make([]int, store.Buckets)
	for i := range mean * store.Buckets {
		k := store.Key{Namespace: "ns", Name: fmt.Sprint("user:", i)}
		counts[k.Bucket()]++
	}
	for i, n := range counts {
		if n < least || n > most {
			t.Errorf("bucket %d has %d keys, want %d to %d", i, n, least, most)
		}
	}
}

func BenchmarkFingerprint(b *testing.B) {
	e := &store.Entry{Key: store.Key{Namespace: "0123456789abcdef", Name: "user:1234567890"}, Value: make([]byte, 256)}
	b.ReportAllocs()
	for b.Loop() {
		e.Fingerprint()
	}
}

func TestDigestIsASliceOfBuckets(t *testing.T) {
	for _, used := range []int{0, 1, 100, store.Buckets} {
		var d store.Digest
		plain := make([]store.Bucket, store.Buckets)
		var entries uint64
		for n := range used {
			i := (store.Buckets - 1 + n*1001) % store.Buckets // scattered, and distinct because 1001 is odd
			plain[i] = store.Bucket{Count: uint64(n + 1)}
			entries += plain[i].Count
			d.Set(i, store.Bucket{Count: 1 << 20})
			d.Set(i, plain[i])
		}
		clone := d.Clone()
		next := store.Buckets
		for i := store.Buckets - 1; i >= 0; i-- {
			if got := clone.At(i); got != plain[i] {
				t.Fatalf("with %d buckets in use, bucket %d of the clone is %+v, want %+v", used, i, got, plain[i])
			}
			clone.Set(i, store.Bucket{}) // must not affect d
			if plain[i].Count > 0 {
				next = i
			}
			if d.At(i) != plain[i] || d.Next(i) != next {
				t.Fatalf("with %d buckets in use, At(%d) = %+v and Next = %d, want %+v and %d", used, i, d.At(i), d.Next(i), plain[i], next)
			}
		}
		if got := d.Entries(); got != entries {
			t.Errorf("with %d buckets in use, Entries() = %d, want %d", used, got, entries)
		}
	}
}
