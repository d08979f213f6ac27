// Package largevalue keeps track of large values on their way between nodes: which chunks of a
// value a node has, and which nodes still fetch a value that was offered to them.
package largevalue

import "hearsay/store"

// A Piece is a chunk of a large value.
type Piece struct {
	Upload       store.Upload
	Offset, Size int64
	Hash         store.Hash
}

// A Transfer has the chunks of one large value that a node fetches from one peer at a time. A chunk
// is missing, requested or held.
type Transfer struct {
	manifest  *store.Manifest
	chunks    []state
	held      int
	requested int
}

type state byte

const (
	missing state = iota
	requested
	held
)

// NewTransfer returns a transfer of which nothing has come. It does not change m.
func NewTransfer(m *store.Manifest) Transfer {
	return Transfer{manifest: m, chunks: make([]state, len(m.Hashes))}
}

// Upload returns the upload of the value.
func (t *Transfer) Upload() store.Upload { return t.manifest.Upload }

// IsComplete reports whether all chunks are held.
func (t *Transfer) IsComplete() bool { return t.held == len(t.chunks) }

// HasStarted reports whether any chunk is requested or held.
func (t *Transfer) HasStarted() bool { return t.requested+t.held > 0 }

// Requested returns how many chunks are requested, and how many bytes these have at most.
func (t *Transfer) Requested() (pieces int, bytes int64) {
	return t.requested, int64(t.requested) * t.manifest.ChunkBytes
}

func (t *Transfer) piece(i int) Piece {
	offset, size := t.manifest.Chunk(i)
	return Piece{Upload: t.manifest.Upload, Offset: offset, Size: size, Hash: t.manifest.Hashes[i]}
}

// Missing returns the first chunk that is missing, false if there is none.
func (t *Transfer) Missing() (Piece, bool) {
	for i, s := range t.chunks {
		if s == missing {
			return t.piece(i), true
		}
	}
	return Piece{}, false
}

// Request notes that p, which Missing returned, is requested.
func (t *Transfer) Request(p Piece) {
	t.chunks[p.Offset/t.manifest.ChunkBytes] = requested
	t.requested++
}

// Receive notes that p is held. It reports whether p is a chunk of the value, and whether it was
// not held before.
func (t *Transfer) Receive(p Piece) (valid, added bool) {
	i := p.Offset / t.manifest.ChunkBytes
	if p.Offset < 0 || i >= int64(len(t.chunks)) || p != t.piece(int(i)) {
		return false, false
	}
	switch t.chunks[i] {
	case held:
		return true, false
	case requested:
		t.requested--
	}
	t.chunks[i] = held
	t.held++
	return true, true
}

// Cancel makes the requested chunks missing.
func (t *Transfer) Cancel() {
	t.requested = 0
	for i, s := range t.chunks {
		if s == requested {
			t.chunks[i] = missing
		}
	}
}
