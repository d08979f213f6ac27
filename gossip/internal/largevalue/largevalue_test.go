package largevalue_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip/internal/largevalue"
	"hearsay/store"
)

// These are the sizes of the chunks in the tests. The last chunk of a value is a little shorter.
const (
	chunkBytes     = 1 << 20
	lastChunkBytes = chunkBytes - 5
)

func manifestOf(number uint64, chunks int) *store.Manifest {
	m := &store.Manifest{
		Upload:     store.Upload{Boot: 7, Number: number},
		Size:       int64(chunks-1)*chunkBytes + lastChunkBytes,
		ChunkBytes: chunkBytes,
		Hashes:     make([]store.Hash, chunks),
	}
	for i := range m.Hashes {
		m.Hashes[i] = store.Hash{byte(i)}
	}
	return m
}

func TestTransferAsksForEachChunkOnce(t *testing.T) {
	transfer := largevalue.NewTransfer(manifestOf(1, 3))
	var pieces []largevalue.Piece
	request := func() {
		for p, missing := transfer.Missing(); missing; p, missing = transfer.Missing() {
			transfer.Request(p)
			pieces = append(pieces, p)
		}
	}
	request()
	if len(pieces) != 3 {
		t.Fatalf("the chunks of a new transfer are %v, want three", pieces)
	}
	if got := transfer.Requested(); got != 3 {
		t.Errorf("Requested = %d, want 3", got)
	}
	if got := pieces[2].Size; got != lastChunkBytes {
		t.Errorf("the last chunk has %d bytes, want %d", got, lastChunkBytes)
	}
	if valid, added := transfer.Receive(pieces[1]); !valid || !added {
		t.Errorf("Receive of a requested chunk = %v, %v, want true, true", valid, added)
	}
	if valid, added := transfer.Receive(pieces[1]); !valid || added {
		t.Errorf("Receive of a held chunk = %v, %v, want true, false", valid, added)
	}
	unreceived := []largevalue.Piece{pieces[0], pieces[2]}
	transfer.Cancel() // the source is gone
	pieces = nil
	request()
	if !slices.Equal(pieces, unreceived) {
		t.Errorf("after the source was gone the chunks %v are missing, want the first and the last", pieces)
	}
	transfer.Cancel()
	for _, p := range pieces { // the canceled chunks arrive anyway
		transfer.Receive(p)
	}
	if !transfer.IsComplete() {
		t.Error("IsComplete = false after all chunks have arrived, want true")
	}
	if got := transfer.Requested(); got != 0 {
		t.Errorf("Requested = %d after all chunks have arrived, want 0", got)
	}
}

func TestTransferRefusesOtherChunks(t *testing.T) {
	transfer := largevalue.NewTransfer(manifestOf(1, 2))
	right, _ := transfer.Missing()
	for name, change := range map[string]func(*largevalue.Piece){
		"before the value": func(p *largevalue.Piece) { p.Offset = -1 },
		"between chunks":   func(p *largevalue.Piece) { p.Offset++ },
		"past the value":   func(p *largevalue.Piece) { p.Offset = 2 * chunkBytes },
		"of another size":  func(p *largevalue.Piece) { p.Size-- },
		"of other content": func(p *largevalue.Piece) { p.Hash[1]++ },
	} {
		p := right
		change(&p)
		if valid, _ := transfer.Receive(p); valid {
			t.Errorf("a chunk %s was accepted", name)
		}
	}
	if transfer.HasStarted() {
		t.Error("a transfer that got no chunk has started")
	}
}

// An offer finishes when each peer has the value, is down, or asks for nothing.
func TestOfferEnds(t *testing.T) {
	const patience, interval = time.Second, 200 * time.Millisecond
	m := manifestOf(1, 2)
	down := map[store.NodeID]bool{}
	isUp := func(id store.NodeID) bool { return !down[id] }
	var o largevalue.Offers
	o.Add(0, m, []store.NodeID{"a", "b", "c", "d"})
	tick := func(now time.Duration, want ...store.NodeID) {
		t.Helper()
		var to []store.NodeID
		for _, due := range o.Tick(now, patience, interval, isUp) {
			to = append(to, due.To)
		}
		if !slices.Equal(to, want) {
			t.Errorf("at %v the value is offered to %v, want %v", now, to, want)
		}
	}
	tick(0, "a", "b", "c", "d")
	tick(interval / 2)
	o.NoteHas("a", m.Upload)
	down["b"] = true
	tick(interval, "c", "d")
	o.NoteFetch(patience/2, "c", m.Upload)
	tick(patience, "c") // d has asked for nothing
	if o.Finish(m.Upload) {
		t.Error("Finish = true while a peer is fetching the value, want false")
	}
	o.NoteHas("c", m.Upload)
	if !o.Finish(m.Upload) {
		t.Error("Finish = false for an offer that waits for no peer, want true")
	}
	if !o.Finish(store.Upload{Number: 9}) {
		t.Error("Finish = false for an upload that was never offered, want true")
	}
	if got := o.NextTick(time.Hour); got != time.Hour {
		t.Errorf("without offers NextTick = %v, want the limit", got)
	}
}
