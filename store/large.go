package store

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// Size limits of values, in bytes.
const (
	MaxValue  = 25 << 20 // the limit of Workers KV
	MaxInline = 64 << 10 // the longest value that is stored in the entry itself
	MaxChunk  = 1 << 20  // the longest chunk of a large value
)

// ChunkBytes is the size of the chunks in which a node stages a large value. A chunk cannot be
// split, so it delays other messages by half a second on a link of 256 kbit/s.
const ChunkBytes = 16 << 10

// MaxChunks is the maximum number of chunks in one value.
const MaxChunks = MaxValue / ChunkBytes

// An Upload identifies the staged bytes of one large value. It is the same on every node and is
// never reused.
type Upload struct {
	Boot   uint64 // chosen at random when the node that accepted the value started
	Number uint64 // counts the uploads since that start
}

// Compare orders uploads by boot, then by number.
func (u Upload) Compare(v Upload) int {
	if c := cmp.Compare(u.Boot, v.Boot); c != 0 {
		return c
	}
	return cmp.Compare(u.Number, v.Number)
}

func (u Upload) String() string { return fmt.Sprintf("%016x-%016x", u.Boot, u.Number) }

// A Hash is the SHA-256 of a chunk.
type Hash [32]byte

// A Manifest describes a value that is too large to be stored in its entry. The bytes are in the
// store's Staging, and they are transferred and verified in chunks. A Manifest is immutable.
type Manifest struct {
	Upload Upload
	Size   int64 // the length of the value in bytes
	// ChunkBytes is the length of every chunk except the last, which may be shorter.
	ChunkBytes int64
	Hashes     []Hash // the hashes of the chunks, in order
}

// Chunk returns the offset and length of chunk i.
func (m *Manifest) Chunk(i int) (offset, size int64) {
	offset = int64(i) * m.ChunkBytes
	return offset, min(m.ChunkBytes, m.Size-offset)
}

// Validate returns an error if m exceeds a limit or if its fields contradict each other.
func (m *Manifest) Validate() error {
	switch {
	case m.Size < 1 || m.Size > MaxValue:
		return fmt.Errorf("large value has %d bytes, must have 1 to %d", m.Size, MaxValue)
	case m.ChunkBytes < 1 || m.ChunkBytes > MaxChunk:
		return fmt.Errorf("large value has chunks of %d bytes, must be 1 to %d", m.ChunkBytes, MaxChunk)
	case len(m.Hashes) > MaxChunks:
		return fmt.Errorf("store: large value has %d chunks, more than %d", len(m.Hashes), MaxChunks)
	case int64(len(m.Hashes)) != (m.Size+m.ChunkBytes-1)/m.ChunkBytes:
		return errors.New("chunks of a large value do not add up to its size")
	}
	return nil
}

// Equal reports whether m and n are equal. Either may be nil.
func (m *Manifest) Equal(n *Manifest) bool {
	if m == nil || n == nil {
		return m == n
	}
	return m.Upload == n.Upload && m.Size == n.Size && m.ChunkBytes == n.ChunkBytes && slices.Equal(m.Hashes, n.Hashes)
}

// A Staging stores the bytes of large values outside the entries. An upload starts out temporary,
// which means that Drop and Sweep may delete it. When Batch.Put stores an entry that refers to the
// upload, the upload becomes retained, and is safe from both until Batch.Release.
type Staging interface {
	// Stage writes data to u at offset. The parts of an upload may be written in any order. A crash
	// may lose any part that was not synced.
	Stage(u Upload, offset int64, data []byte) error
	// SyncStaged makes u durable.
	SyncStaged(u Upload) error
	// ReadStaged fills buf with the bytes of u at offset. It returns ErrNotFound if u is missing or
	// too short. The content of a range that was never written is undefined.
	ReadStaged(u Upload, offset int64, buf []byte) error
	// Drop deletes u unless it is retained.
	Drop(u Upload) error
	// Sweep deletes all uploads that are not retained. Call it only at startup, because it would
	// also delete uploads in progress.
	Sweep() error
}

// A Holder is a Staging that can postpone the Drop of an upload until release is called, so that a
// slow reader gets the whole value even if its key is overwritten meanwhile.
type Holder interface {
	Hold(u Upload) (release func())
}

// A Verifier is a Staging that can tell whether a value is unreadable because the store is corrupt.
// The other possible reason is that the value has been overwritten and dropped.
type Verifier interface {
	// Verify reads u, and returns an error that wraps ErrCorrupt if the store has an entry that
	// refers to u and the bytes are not those of that entry.
	Verify(u Upload) error
}

// pieceBytes is the most that ReadLarge reads at once.
const pieceBytes = 128 << 10

// ReadLarge reads the value that m describes and passes it to f in pieces, which f must not retain.
// It verifies the hash of each chunk before passing on the chunk's last piece, so f never receives
// the whole of a corrupt value. If the value is unreadable and s is a Verifier, ReadLarge lets s
// find out why.
func ReadLarge(s Staging, m *Manifest, f func(piece []byte) error) error {
	if h, ok := s.(Holder); ok {
		defer h.Hold(m.Upload)()
	}
	buf := make([]byte, min(m.Size, pieceBytes))
	hash := sha256.New()
	for offset := int64(0); offset < m.Size; {
		piece := buf[:min(m.Size-offset, int64(len(buf)))]
		if err := s.ReadStaged(m.Upload, offset, piece); err != nil {
			return explain(s, m.Upload, fmt.Errorf("read chunk %d of %v: %w", offset/m.ChunkBytes, m.Upload, err))
		}
		for rest := piece; len(rest) > 0; {
			i := int(offset / m.ChunkBytes)
			start, size := m.Chunk(i)
			n := min(int64(len(rest)), start+size-offset)
			hash.Write(rest[:n]) // never fails
			rest = rest[n:]
			offset += n
			if offset < start+size {
				break // the chunk continues in the next piece
			}
			if Hash(hash.Sum(nil)) != m.Hashes[i] {
				return explain(s, m.Upload, fmt.Errorf("chunk %d of %v is corrupt", i, m.Upload))
			}
			hash.Reset()
		}
		if err := f(piece); err != nil {
			return err
		}
	}
	return nil
}

// explain returns the best explanation for readErr, a failure to read u. That is the corruption
// that s finds in u if there is any, and otherwise readErr itself.
func explain(s Staging, u Upload, readErr error) error {
	if v, ok := s.(Verifier); ok {
		return cmp.Or(v.Verify(u), readErr)
	}
	return readErr
}
