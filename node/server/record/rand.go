package record

import (
	"crypto/sha256"
	"encoding/binary"

	"hearsay/gossip"
)

// NewRand returns a source of randomness for a node. The same seed gives the
// same numbers in any process.
func NewRand(seed uint64) gossip.Rand {
	return func(purpose string, a, b uint64) uint64 {
		var buf [64]byte
		text := buf[:0]
		for _, n := range [...]uint64{seed, a, b} {
			text = binary.LittleEndian.AppendUint64(text, n)
		}
		sum := sha256.Sum256(append(text, purpose...))
		return binary.LittleEndian.Uint64(sum[:])
	}
}
