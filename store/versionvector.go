package store

import (
	"fmt"
	"slices"
	"sort"
	"strings"
)

// A Dot identifies one write by its origin and sequence number. In a VersionVector or a Bookmark,
// it also stands for all earlier writes of that origin.
type Dot struct {
	Origin Origin
	Seq    uint64
}

// A VersionVector summarizes the writes that a replica has. For each origin, it gives the sequence
// number up to which the replica has every write, or a newer write to the same key. It is a slice
// sorted by origin, so that iteration is deterministic.
type VersionVector []Dot

// maxLinear is the length up to which a list of origins is searched linearly. Comparing
// incarnations is faster than a binary search, which has to follow the pointer in each node ID that
// it compares.
const maxLinear = 64

// linearRest is the length to which a binary search narrows a longer list. Such lists are rarely in
// the processor's cache, so reading less of them pays.
const linearRest = 12

// index returns the index of o, or -1 if v does not list it. It is the most frequently called
// function of the store.
func (v VersionVector) index(o *Origin) int {
	from, to := 0, len(v)
	for to-from > linearRest && len(v) > maxLinear {
		if middle := (from + to) / 2; o.before(&v[middle].Origin) {
			to = middle
		} else {
			from = middle
		}
	}
	for i := from; i < to; i++ {
		if v[i].Origin.equal(o) {
			return i
		}
	}
	return -1
}

// equal is like ==, but starts with the field that is the cheapest to compare and almost always
// differs.
func (o *Origin) equal(p *Origin) bool {
	return o.Incarnation.Nonce == p.Incarnation.Nonce && o.Incarnation.Start == p.Incarnation.Start && o.Node == p.Node
}

// search returns the index of the first origin that does not sort before o. Unlike
// slices.BinarySearchFunc, it does not copy the elements.
func (v VersionVector) search(o *Origin) int {
	return sort.Search(len(v), func(i int) bool { return !v[i].Origin.before(o) })
}

// At returns the sequence number of origin, or 0 if v does not list it.
func (v VersionVector) At(origin Origin) uint64 {
	if i := v.index(&origin); i >= 0 {
		return v[i].Seq
	}
	return 0
}

// Find returns the sequence number of origin and reports whether v lists it.
func (v VersionVector) Find(origin Origin) (seq uint64, ok bool) {
	if i := v.index(&origin); i >= 0 {
		return v[i].Seq, true
	}
	return 0, false
}

// Seek drops the origins before o from v, and reports whether the rest begins with o. It serves to
// look up the origins of another vector in one pass.
func (v VersionVector) Seek(o *Origin) (rest VersionVector, found bool) {
	for ; len(v) > 0; v = v[1:] {
		if found = v[0].Origin.equal(o); found || !v[0].Origin.before(o) {
			break
		}
	}
	return v, found
}

// Of returns the dots of node's origins. The result shares memory with v.
func (v VersionVector) Of(node NodeID) VersionVector {
	i := sort.Search(len(v), func(i int) bool { return v[i].Origin.Node >= node })
	j := i
	for j < len(v) && v[j].Origin.Node == node {
		j++
	}
	return v[i:j:j]
}

// Set sets the sequence number of origin, adding the origin if necessary.
func (v *VersionVector) Set(origin Origin, seq uint64) {
	i := v.index(&origin)
	if i < 0 {
		i = v.search(&origin)
		*v = slices.Insert(*v, i, Dot{Origin: origin})
	}
	(*v)[i].Seq = seq
}

// Reset is like Set, but removes the origin if seq is 0.
func (v *VersionVector) Reset(origin Origin, seq uint64) {
	if seq > 0 {
		v.Set(origin, seq)
	} else if i := v.index(&origin); i >= 0 {
		*v = slices.Delete(*v, i, i+1)
	}
}

// Raise is like Set, but only ever increases the sequence number. It reports whether v changed.
func (v *VersionVector) Raise(origin Origin, seq uint64) bool {
	if seq <= v.At(origin) {
		return false
	}
	v.Set(origin, seq)
	return true
}

// Covers reports whether v includes every write that u includes.
func (v VersionVector) Covers(u VersionVector) bool {
	for _, d := range u {
		if v.At(d.Origin) < d.Seq {
			return false
		}
	}
	return true
}

// Clone returns a copy that shares nothing with v.
func (v VersionVector) Clone() VersionVector { return slices.Clone(v) }

func (v VersionVector) String() string {
	var b strings.Builder
	for i, d := range v {
		if i > 0 {
			b.WriteByte(' ')
		}
		fmt.Fprintf(&b, "%v:%d", d.Origin, d.Seq)
	}
	return b.String()
}
