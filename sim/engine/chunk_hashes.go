package engine

import (
	"crypto/sha256"
	"hash/crc32"

	"hearsay/store"
)

// chunkHashes computes the hash of each chunk of a large value only once in a run. A chunk is
// verified whenever it is sent, received or read, and SHA-256 would take a third of a run with many
// such values. Its CRC, which is much cheaper, shows that it is still the same.
type chunkHashes struct{ crcs map[store.Hash]uint32 }

// hash returns the hash of a new chunk.
func (h *chunkHashes) hash(chunk []byte) store.Hash {
	if h.crcs == nil {
		h.crcs = map[store.Hash]uint32{}
	}
	hash := store.Hash(sha256.Sum256(chunk))
	h.crcs[hash] = crc32.ChecksumIEEE(chunk)
	return hash
}

// matches reports whether chunk is one for which hash has returned want.
func (h *chunkHashes) matches(chunk []byte, want store.Hash) bool {
	crc, known := h.crcs[want]
	return known && crc == crc32.ChecksumIEEE(chunk)
}
