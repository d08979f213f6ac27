package api

import (
	"context"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/store"
)

// A Staging holds the large values of a node.
type Staging interface {
	store.Staging
	// NewUpload returns a name that was never used.
	NewUpload() store.Upload
}

// Defaults of NewUploads. Five hundred uploads fit at once.
const (
	DefaultUploadBytes = 64 << 20
	DefaultUploadWait  = 10 * time.Second
)

const (
	// ChunkBytes is the chunk length of staged values.
	ChunkBytes = store.MaxChunk
	// pieceBytes is the part of a body in memory. Every inline value fits.
	pieceBytes = 2 * store.MaxInline
)

// Uploads reads values from request bodies, and streams large ones to the node's staging.
type Uploads struct {
	staging Staging
	budget  *MemoryBudget
	// workSlots bounds the goroutines that hash and write. A hundred of them would delay every
	// read.
	workSlots chan struct{}
}

const maxWorkers = 2

// NewUploads returns an Uploads with at most limit bytes in memory. Uploads wait for memory for
// up to wait.
func NewUploads(s Staging, limit int64, wait time.Duration) *Uploads {
	return &Uploads{staging: s, budget: NewMemoryBudget(limit, wait), workSlots: make(chan struct{}, maxWorkers)}
}

// A Value is the content of a body. It has a Manifest above store.MaxInline bytes.
type Value struct {
	Value    []byte
	Manifest *store.Manifest
	// Excess is the length of a value above node.MaxValue, which was dropped.
	Excess int64
}

// Read reads body to its end. Size is an upper bound, or negative. The caller discards a value
// that it does not write. The error is ErrOverloaded, an *kv.Error for an unreadable body, or
// that of the store.
func (u *Uploads) Read(ctx context.Context, body io.Reader, size int64) (Value, error) {
	need := int64(pieceBytes)
	if size >= 0 {
		need = min(need, size)
	}
	release, err := u.budget.acquire(ctx, need)
	if err != nil {
		return Value{}, err
	}
	defer release()
	if size >= 0 && size <= store.MaxInline {
		value, excess, err := ReadAll(body, size, size)
		return Value{Value: value, Excess: excess}, err
	}
	first, _, err := readFull(body, make([]byte, 0, pieceBytes))
	if err != nil {
		return Value{}, err
	}
	if len(first) <= store.MaxInline { // less than a piece, so the body has ended
		return Value{Value: slices.Clone(first)}, nil
	}
	return u.stage(body, first)
}

// stage reads a body that begins with first, and reuses its buffer.
func (u *Uploads) stage(body io.Reader, first []byte) (Value, error) {
	c := newChunker(u.staging)
	var err error
	for piece := first; len(piece) > 0 && err == nil; {
		if size := c.size + int64(len(piece)); size > node.MaxValue {
			rest, err := discardRest(body)
			return Value{Excess: size + rest}, errors.Join(err, c.discard())
		}
		u.workSlots <- struct{}{}
		err = c.add(piece)
		<-u.workSlots
		if err == nil {
			piece, _, err = readFull(body, piece[:0])
		}
	}
	m, err := c.finish(err)
	return Value{Manifest: m}, err
}

// Discard drops a staged value. m may be nil.
func (u *Uploads) Discard(m *store.Manifest) {
	if m != nil {
		// The next start sweeps leftovers.
		_ = u.staging.Drop(m.Upload)
	}
}

// StageLarge returns ws with staged values above store.MaxInline bytes. After an error nothing
// stays staged.
func StageLarge(s Staging, ws []node.Write) ([]node.Write, error) {
	if !slices.ContainsFunc(ws, isLarge) {
		return ws, nil
	}
	staged := slices.Clone(ws)
	for i, w := range ws {
		if !isLarge(w) {
			continue
		}
		c := newChunker(s)
		m, err := c.finish(c.add(w.Value))
		if err != nil {
			return nil, errors.Join(err, DropLarge(s, staged[:i]))
		}
		staged[i].Value, staged[i].Manifest = nil, m
	}
	return staged, nil
}

func isLarge(w node.Write) bool { return len(w.Value) > store.MaxInline }

// DropLarge drops the uploads of ws.
func DropLarge(s Staging, ws []node.Write) error {
	var errs []error
	for _, w := range ws {
		if w.Manifest != nil {
			errs = append(errs, s.Drop(w.Manifest.Upload))
		}
	}
	return errors.Join(errs...)
}

// A chunker stages a value and hashes its chunks.
type chunker struct {
	staging store.Staging
	upload  store.Upload
	size    int64
	hash    hash.Hash // of the incomplete chunk
	hashes  []store.Hash
}

func newChunker(s Staging) *chunker {
	return &chunker{staging: s, upload: s.NewUpload(), hash: sha256.New()}
}

func (c *chunker) add(piece []byte) error {
	if err := c.staging.Stage(c.upload, c.size, piece); err != nil {
		return err
	}
	for len(piece) > 0 {
		n := min(int64(len(piece)), ChunkBytes-c.size%ChunkBytes)
		c.hash.Write(piece[:n]) // never fails
		piece = piece[n:]
		c.size += n
		if c.size%ChunkBytes == 0 {
			c.endChunk()
		}
	}
	return nil
}

func (c *chunker) endChunk() {
	c.hashes = append(c.hashes, store.Hash(c.hash.Sum(nil)))
	c.hash.Reset()
}

// finish makes the upload durable, unless err interrupted it. After any error it discards the
// upload.
func (c *chunker) finish(err error) (*store.Manifest, error) {
	if err == nil {
		err = c.staging.SyncStaged(c.upload)
	}
	if err != nil {
		return nil, errors.Join(err, c.discard())
	}
	if c.size%ChunkBytes != 0 {
		c.endChunk()
	}
	return &store.Manifest{Upload: c.upload, Size: c.size, ChunkBytes: ChunkBytes, Hashes: c.hashes}, nil
}

func (c *chunker) discard() error { return c.staging.Drop(c.upload) }
