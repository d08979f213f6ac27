package store

import (
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"

	"hearsay/clock"
)

// Buckets is the number of buckets that keys hash into.
const Buckets = 1 << bucketBits

const bucketBits = 12

// A Bucket is a digest of all entries whose keys hash to it. Replicas compare buckets to find
// differences without sending the entries themselves.
type Bucket struct {
	Count uint64
	// Sum is the sum of the entries' fingerprints, with each half added modulo 2⁶⁴. A sum does not
	// depend on the order of writes and can be updated incrementally.
	Sum Fingerprint
	// Newest is the greatest timestamp of any entry that was ever in the bucket, including entries
	// that have since been removed.
	Newest clock.Timestamp
}

// A Fingerprint is the first 128 bits of the SHA-256 hash of an entry, or a sum of such values.
type Fingerprint [2]uint64

// Equal reports whether b and c summarize the same entries. It ignores Newest.
func (b Bucket) Equal(c Bucket) bool { return b.Count == c.Count && b.Sum == c.Sum }

// Replace updates b to reflect that the entry old was replaced by new. Either may be nil.
func (b *Bucket) Replace(old, new *Entry) { b.ReplaceUsing((*Entry).Fingerprint, old, new) }

// ReplaceUsing is like Replace, but calls fingerprint in place of Entry.Fingerprint, so that the
// caller can cache its results.
func (b *Bucket) ReplaceUsing(fingerprint func(*Entry) Fingerprint, old, new *Entry) {
	if old != nil {
		f := fingerprint(old)
		b.Count--
		b.Sum[0] -= f[0]
		b.Sum[1] -= f[1]
	}
	if new != nil {
		f := fingerprint(new)
		b.Count++
		b.Sum[0] += f[0]
		b.Sum[1] += f[1]
		b.Newest = clock.Later(b.Newest, new.Version.Timestamp)
	}
}

// A Digest has the buckets of a replica. The zero value has only empty buckets.
//
// It stores only the buckets that are in use, that is, that were ever set. A simulation may have a
// thousand replicas with a few keys each, and compares them often.
type Digest struct {
	groups [Buckets / groupSize]bucketGroup
}

// A bucketGroup has groupSize consecutive buckets.
type bucketGroup struct {
	inUse   uint64   // one bit for each bucket
	buckets []Bucket // those that are in use, in order
}

const groupSize = 64

// find returns the group of bucket i, and where in the group's slice that bucket belongs.
func (d *Digest) find(i int) (g *bucketGroup, at int, inUse bool) {
	g = &d.groups[i/groupSize]
	bit := uint64(1) << (i % groupSize)
	return g, bits.OnesCount64(g.inUse & (bit - 1)), g.inUse&bit != 0
}

// At returns bucket i.
func (d *Digest) At(i int) Bucket {
	if g, at, inUse := d.find(i); inUse {
		return g.buckets[at]
	}
	return Bucket{}
}

// Set replaces bucket i with b.
func (d *Digest) Set(i int, b Bucket) {
	g, at, inUse := d.find(i)
	if !inUse {
		g.inUse |= 1 << (i % groupSize)
		g.buckets = append(g.buckets, Bucket{})
		copy(g.buckets[at+1:], g.buckets[at:])
	}
	g.buckets[at] = b
}

// Next returns the first bucket from i on that is in use, or Buckets if there is none. The buckets
// that it skips are zero.
func (d *Digest) Next(i int) int {
	for ; i < Buckets; i += groupSize - i%groupSize {
		if rest := d.groups[i/groupSize].inUse >> (i % groupSize); rest != 0 {
			return i + bits.TrailingZeros64(rest)
		}
	}
	return Buckets
}

// Entries returns the number of entries in all buckets.
func (d *Digest) Entries() (n uint64) {
	for i := d.Next(0); i < Buckets; i = d.Next(i + 1) {
		n += d.At(i).Count
	}
	return n
}

// Clone returns a copy that shares nothing with d.
func (d *Digest) Clone() Digest {
	clone := *d
	for i := range clone.groups {
		clone.groups[i].buckets = slices.Clone(clone.groups[i].buckets)
	}
	return clone
}

// Hash returns a 64-bit hash of k. Replicas compare their keys in hash order, and the highest bits
// select the bucket.
func (k Key) Hash() uint64 {
	h := fnv1a(fnvOffsetBasis, k.Namespace)
	h = fnv1a(h, "\xff")
	h = fnv1a(h, k.Name)
	// FNV-1a mixes the highest bits poorly, so apply the finalizer of splitmix64.
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// The parameters of the 64-bit FNV hash.
const (
	fnvOffsetBasis = 14695981039346656037
	fnvPrime       = 1099511628211
)

// fnv1a adds s to the FNV-1a hash h.
func fnv1a(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * fnvPrime
	}
	return h
}

// Bucket returns the index of k's bucket.
func (k Key) Bucket() int { return int(k.Hash() >> (64 - bucketBits)) }

// Fingerprint returns the first half of the SHA-256 of all fields of e.
func (e *Entry) Fingerprint() Fingerprint {
	b := make([]byte, 0, 2<<10) // stays on the stack, and is large enough for most entries
	b = appendField(b, e.Key.Namespace)
	b = appendField(b, e.Key.Name)
	b = appendVersion(b, e.Version)
	b = appendNumbers(b, e.Seq, uint64(e.Expires))
	b = appendField(b, e.Request)

	b = appendTimestamp(b, e.Context.Through)
	b = appendTimestamp(b, e.Context.MaybeThrough)
	b = appendNumbers(b, uint64(len(e.Context.Versions)))
	for _, v := range e.Context.Versions {
		b = appendVersion(b, v)
	}

	b = appendTimestamp(b, e.Bookmark.Through)
	b = appendTimestamp(b, e.Bookmark.Stable)
	b = appendNumbers(b, uint64(len(e.Bookmark.Dots)))
	for _, s := range e.Bookmark.Dots {
		b = appendVersion(b, Version{Timestamp: s.Timestamp, Origin: s.Origin})
		b = appendNumbers(b, s.Seq)
	}

	b = appendField(b, string(e.Metadata))

	// Each optional part begins with a letter of its own, so that one part cannot pass for another.
	if r := e.Restored; r != nil {
		b = appendVersion(append(b, 'r'), r.Original)
		if r.Placeholder {
			b = append(b, 'p')
		}
	}
	switch m := e.Manifest; {
	case e.Tombstone:
		b = append(b, 't')
	case m != nil:
		b = appendNumbers(append(b, 'm'), m.Upload.Boot, m.Upload.Number, uint64(m.Size), uint64(m.ChunkBytes))
		for i := range m.Hashes {
			b = append(b, m.Hashes[i][:]...)
		}
	default:
		b = append(append(b, 'v'), e.Value...)
	}

	sum := sha256.Sum256(b)
	return Fingerprint{binary.BigEndian.Uint64(sum[:]), binary.BigEndian.Uint64(sum[8:])}
}

func appendField(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

func appendTimestamp(b []byte, t clock.Timestamp) []byte {
	return appendNumbers(b, uint64(t.Wall), uint64(t.Logical))
}

func appendVersion(b []byte, v Version) []byte {
	b = appendTimestamp(b, v.Timestamp)
	b = appendField(b, string(v.Origin.Node))
	b = appendTimestamp(b, v.Origin.Incarnation.Start)
	return appendNumbers(b, uint64(v.Origin.Incarnation.Nonce))
}
