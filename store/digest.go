package store

import (
	"crypto/sha256"
	"encoding/binary"

	"hearsay/clock"
	"hearsay/store/msgpack"
)

// Buckets is the number of buckets that keys hash into.
const Buckets = 1 << bucketBits

const bucketBits = 12

// A Bucket is a digest of entries, to compare replicas without sending them.
type Bucket struct {
	Count uint64
	// Sum adds the entries' fingerprints, each half modulo 2⁶⁴, so that their
	// order does not matter.
	Sum Fingerprint
	// Newest is the greatest timestamp ever put, even if removed since.
	Newest clock.Timestamp
}

// A Fingerprint is half of a SHA-256 of one entry, or a sum of such.
type Fingerprint [2]uint64

// FingerprintFormat changes with the bytes that Fingerprint hashes. Replicas that differ in it
// cannot compare their digests.
const FingerprintFormat = 2

// Equal compares the entries, not Newest.
func (b Bucket) Equal(c Bucket) bool { return b.Count == c.Count && b.Sum == c.Sum }

// Replace replaces old by new. Each may be nil.
func (b *Bucket) Replace(old, new *Entry) {
	if old != nil {
		f := old.Fingerprint()
		b.Count--
		b.Sum[0] -= f[0]
		b.Sum[1] -= f[1]
	}
	if new != nil {
		f := new.Fingerprint()
		b.Count++
		b.Sum[0] += f[0]
		b.Sum[1] += f[1]
		b.Newest = clock.Later(b.Newest, new.Version.Timestamp)
	}
}

// Hash orders keys for comparison. Its highest bits are the bucket.
func (k Key) Hash() uint64 {
	h := fold(fold(14695981039346656037, k.Namespace), "\xff")
	h = fold(h, k.Name)
	// FNV-1a mixes the highest bits badly; this is the finalizer of splitmix64.
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

func fold(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return h
}

// Bucket returns the index of k's bucket.
func (k Key) Bucket() int { return int(k.Hash() >> (64 - bucketBits)) }

// Fingerprint returns the first half of the SHA-256 of all fields of e.
func (e *Entry) Fingerprint() Fingerprint {
	// Bytes go to the hash without a copy. Empty metadata then count as none, as on the wire.
	rest := *e
	rest.Value, rest.Metadata = nil, nil
	c := Codec{Cursor: msgpack.Writer(make([]byte, 0, rest.Size()), msgpack.Lenient)}
	c.Entry("", &rest, &Implied{})
	c.BytesHead("metadata", len(e.Metadata), 0, MaxMetadata)
	h := sha256.New()
	h.Write(c.Written()) // never fails
	h.Write(e.Metadata)
	h.Write(e.Value)
	sum := h.Sum(make([]byte, 0, sha256.Size))
	return Fingerprint{binary.BigEndian.Uint64(sum), binary.BigEndian.Uint64(sum[8:])}
}
