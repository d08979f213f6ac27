package transport_test

import (
	"crypto/sha256"
	"reflect"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// piece returns the piece number i of a large value, which has 1 MiB.
func piece(i int) gossip.Piece {
	return gossip.Piece{
		Upload: store.Upload{Boot: 1, Number: 2},
		Offset: int64(i) << 20,
		Size:   1 << 20,
		Hash:   sha256.Sum256([]byte{byte(i)}),
	}
}

// missingPiece is the number of the piece whose data is gone.
const missingPiece = 3

// loadChunks sets a LoadChunk that fills chunks with data, except for missingPiece.
func loadChunks(cfg *transport.Config) {
	cfg.LoadChunk = func(c *gossip.Chunk) *gossip.Chunk {
		if c.Offset == piece(missingPiece).Offset {
			return &gossip.Chunk{Piece: c.Piece, Missing: true}
		}
		return &gossip.Chunk{Piece: c.Piece, Data: make([]byte, c.Size)}
	}
}

func TestChunksArrive(t *testing.T) {
	a, b := pair(t, loadChunks)
	const n = 10
	for i := range n {
		a.send("b", &gossip.Chunk{Piece: piece(i)})
	}
	got := b.awaitMessages(t, "a", n)
	for i := range n {
		c, ok := got[i].(*gossip.Chunk)
		if !ok || c.Piece != piece(i) {
			t.Fatalf("message %d is a %T, want chunk %d", i, got[i], i)
		}
		if want := i == missingPiece; c.Missing != want {
			t.Errorf("chunk %d is missing: %v, want %v", i, c.Missing, want)
		}
		if !c.Missing && int64(len(c.Data)) != c.Size {
			t.Errorf("chunk %d has %d bytes, want %d", i, len(c.Data), c.Size)
		}
	}
}

// Small messages overtake chunks.
func TestChunksDoNotHoldUpMessages(t *testing.T) {
	a, b, _ := delayedPair(t, 2*time.Millisecond, loadChunks)
	held := make(chan struct{})
	b.chunkGate = held
	for i := range 8 {
		a.send("b", &gossip.Chunk{Piece: piece(i)})
	}
	a.send("b", pull(0))
	b.await(t, "a message past chunks that are held up", func() bool { return len(b.got["a"]) == 1 })
	close(held)
	b.await(t, "the chunks", func() bool { return len(b.got["a"]) == 9 })
}

// The echo of a mark that overtook its chunks would open the window too early.
func TestBulkMarksStayBehindTheirChunks(t *testing.T) {
	a, b := pair(t, loadChunks)
	held := make(chan struct{})
	b.chunkGate = held
	bulk := []gossip.Message{
		&gossip.Chunk{Piece: piece(0)}, &gossip.Chunk{Piece: piece(1)}, &gossip.Mark{Serial: 1, Bulk: true},
		&gossip.Chunk{Piece: piece(2)}, &gossip.Mark{Serial: 2, Bulk: true},
	}
	ordinary := &gossip.Mark{Serial: 3}
	a.send("b", append(bulk, ordinary)...)
	b.await(t, "a mark past chunks that are held up", func() bool { return len(b.got["a"]) > 0 })
	close(held)

	got := b.awaitMessages(t, "a", 1+len(bulk))
	for i, want := range append([]gossip.Message{ordinary}, bulk...) {
		if c, ok := got[i].(*gossip.Chunk); ok {
			c.Data = nil
		}
		if !reflect.DeepEqual(got[i], want) {
			t.Errorf("message %d is %+v, want %+v", i, got[i], want)
		}
	}
}

// Chunks that do not fit in the queue are dropped, and the stream stays up.
func TestChunksAreBounded(t *testing.T) {
	a, b := pair(t, loadChunks)
	held := make(chan struct{})
	b.chunkGate = held
	const most = transport.MaxBulk
	for i := range 2 * most {
		p := piece(i % 2)
		p.Size = 4 * store.ChunkBytes
		a.send("b", &gossip.Chunk{Piece: p})
	}
	if got := a.Stats().Undelivered.Load(); got == 0 || got > most {
		t.Errorf("of %d chunks to a peer that takes none %d were dropped, want some of the last %d", 2*most, got, most)
	}
	close(held)
	a.send("b", pull(0))
	b.await(t, "the chunks that were not dropped", func() bool {
		return len(b.got["a"]) == 2*most+1-int(a.Stats().Undelivered.Load())
	})
	a.wantDowns(t, 0)
}
