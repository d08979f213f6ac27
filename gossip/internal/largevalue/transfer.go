package largevalue

import "hearsay/store"

// A Piece identifies a chunk of a large value.
type Piece struct {
	Upload       store.Upload
	Offset, Size int64
	Hash         store.Hash
}

// A Transfer tracks the chunks of one large value during its download. Each chunk is missing,
// requested or held.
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

// NewTransfer returns a transfer in which all chunks are missing. It does not modify m.
func NewTransfer(m *store.Manifest) Transfer {
	return Transfer{manifest: m, chunks: make([]state, len(m.Hashes))}
}

// Upload returns the upload of the value.
func (t *Transfer) Upload() store.Upload { return t.manifest.Upload }

// IsComplete reports whether all chunks are held.
func (t *Transfer) IsComplete() bool { return t.held == len(t.chunks) }

// HasStarted reports whether any chunk is requested or held.
func (t *Transfer) HasStarted() bool { return t.requested+t.held > 0 }

// Requested returns the number of requested chunks, and an upper bound on their size.
func (t *Transfer) Requested() (pieces int, bytes int64) {
	return t.requested, int64(t.requested) * t.manifest.ChunkBytes
}

func (t *Transfer) piece(i int) Piece {
	offset, size := t.manifest.Chunk(i)
	return Piece{Upload: t.manifest.Upload, Offset: offset, Size: size, Hash: t.manifest.Hashes[i]}
}

// Missing returns the first missing chunk, or false if there is none.
func (t *Transfer) Missing() (Piece, bool) {
	for i, s := range t.chunks {
		if s == missing {
			return t.piece(i), true
		}
	}
	return Piece{}, false
}

// Request marks p, which Missing has returned, as requested.
func (t *Transfer) Request(p Piece) {
	t.chunks[p.Offset/t.manifest.ChunkBytes] = requested
	t.requested++
}

// Receive marks p as held. It reports whether p matches the manifest, and whether it is new.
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

// Cancel marks all requested chunks as missing again.
func (t *Transfer) Cancel() {
	t.requested = 0
	for i, s := range t.chunks {
		if s == requested {
			t.chunks[i] = missing
		}
	}
}
