package memstore

import (
	"slices"
	"testing"

	"hearsay/store"
)

// A digest must behave like a slice of buckets, before and after it turns into one.
func TestDigestIsASliceOfBuckets(t *testing.T) {
	for _, used := range []int{0, 1, maxSparse, maxSparse + 1} {
		var d digest
		plain := make([]store.Bucket, store.Buckets)
		for n := range used {
			i := n * 7 % store.Buckets // scattered, and distinct because 7 is odd
			plain[i] = store.Bucket{Count: uint64(n + 1)}
			d.set(i, plain[i])
		}
		if dense := d.dense != nil; dense != (used > maxSparse) {
			t.Errorf("with %d buckets in use, dense = %v", used, dense)
		}
		copied := d.clone()
		copied.set(0, store.Bucket{Count: 1 << 20}) // must not affect d
		for i := range plain {
			if got := d.get(i); got != plain[i] {
				t.Fatalf("with %d buckets in use, bucket %d is %+v, want %+v", used, i, got, plain[i])
			}
		}
		if !slices.Equal(d.all(), plain) {
			t.Errorf("with %d buckets in use, all returns other buckets than were set", used)
		}
		if !slices.Equal(copied.all()[1:], plain[1:]) {
			t.Errorf("with %d buckets in use, the clone differs in buckets that were not changed", used)
		}
	}
}
