package gossip

import (
	"hearsay/clock"
	"hearsay/store"
)

// HashDot returns the contribution of one dot to the hash of a version vector. That hash is a sum
// over the dots, so it can be updated in constant time when a dot moves. It detects accidental
// differences only, and is not cryptographic.
func HashDot(o store.Origin, seq uint64) uint64 { return hashMove(&o, 0, seq) }

// hashMove returns what the hash of a version vector gains when the dot of o moves.
func hashMove(o *store.Origin, from, to uint64) (gain uint64) {
	h := hashOrigin(o)
	if from > 0 {
		gain -= mix(h + mix(from))
	}
	if to > 0 {
		gain += mix(h + mix(to))
	}
	return gain
}

// HashVector returns the hash of a version vector. The hash of the empty vector is not 0.
func HashVector(vector store.VersionVector) uint64 {
	h := uint64(1)
	for _, dot := range vector {
		h += HashDot(dot.Origin, dot.Seq)
	}
	return h
}

// HashStable returns the contribution of the stable timestamp to Status.Hash. Two nodes with equal
// version vectors can still have different writes, because the stable timestamp determines which
// origins have been removed from the vector.
func HashStable(stable clock.Timestamp) uint64 {
	if stable.IsZero() {
		return 0
	}
	return mix(mix(uint64(stable.Wall)) + uint64(stable.Logical))
}

func hashOrigin(o *store.Origin) uint64 {
	h := hashText(string(o.Node))
	h = mix(h + uint64(o.Incarnation.Start.Wall))
	h = mix(h + uint64(o.Incarnation.Start.Logical))
	return mix(h + uint64(o.Incarnation.Nonce))
}

// hashText returns the 64-bit FNV-1a hash of s.
func hashText(s string) uint64 {
	const (
		offsetBasis = 14695981039346656037
		prime       = 1099511628211
	)
	h := uint64(offsetBasis)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * prime
	}
	return h
}

// mix is the finalizer of splitmix64 (Steele, Lea and Flood, 2014).
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// ringPosition returns the position of a node or a region on its hash ring.
func (c *Config) ringPosition(name string) uint64 { return mix(hashText(name) + c.RingSalt) }

// relayRank ranks a node as a relay for writer, which prefers the highest rank in each region. This
// is rendezvous hashing: all nodes compute the same ranks, each writer has its own order so that
// the load is shared, and a node that joins or leaves does not affect the order of the others.
//
// The arguments are the hashText of the writer's ID and the ringPosition of the relay.
func relayRank(writer, relay uint64) uint64 { return mix(writer + relay) }
