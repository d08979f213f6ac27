package largevalue

import (
	"slices"

	"hearsay/store"
)

// A Piece identifies a chunk of a large value.
type Piece struct {
	Upload       store.Upload
	Offset, Size int64
	Hash         store.Hash
}

// IsProbe reports whether p is a probe (see Transfer.Probe) instead of a part of the value.
func (p Piece) IsProbe() bool { return p.Size == 0 }

// A Transfer tracks the chunks of one large value during its download. Each chunk is missing,
// requested or held.
type Transfer struct {
	manifest  *store.Manifest
	chunks    []state
	held      int
	requested int   // includes the probed chunks
	probe     uint8 // the number of the latest probe
}

// A state says how far the download of one chunk has come.
type state byte

const (
	missing state = iota
	requested
	probed // requested before the latest probe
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

// Requested returns the number of requested chunks.
func (t *Transfer) Requested() int { return t.requested }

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
	case requested, probed:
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
		if s != held {
			t.chunks[i] = missing
		}
	}
}

// Probe returns an empty piece, whose Offset is the number of the probe. A peer responds to
// requests in order, so when its response to the probe arrives, the chunks that were requested
// before the probe have either arrived or been lost. Probe returns the same piece again until all
// of those chunks are accounted for, because the probe itself may be lost.
func (t *Transfer) Probe() Piece {
	if !slices.Contains(t.chunks, probed) {
		t.probe++
		for i, s := range t.chunks {
			if s == requested {
				t.chunks[i] = probed
			}
		}
	}
	return Piece{Upload: t.manifest.Upload, Offset: int64(t.probe)}
}

// ReceiveProbe handles the response to a probe. It marks the chunks that were lost as missing
// again.
func (t *Transfer) ReceiveProbe(p Piece) {
	if p.Offset != int64(t.probe) {
		return
	}
	for i, s := range t.chunks {
		if s == probed {
			t.chunks[i] = missing
			t.requested--
		}
	}
}
