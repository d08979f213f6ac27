package largevalue_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip/internal/largevalue"
	"hearsay/store"
)

// manifestOf returns a manifest with chunks of 1 MiB, of which the last is five bytes short.
func manifestOf(number uint64, chunks int) *store.Manifest {
	m := &store.Manifest{
		Upload:     store.Upload{Boot: 7, Number: number},
		Size:       int64(chunks)<<20 - 5,
		ChunkBytes: 1 << 20,
		Hashes:     make([]store.Hash, chunks),
	}
	for i := range m.Hashes {
		m.Hashes[i][0] = byte(i)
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
	if n := transfer.Requested(); len(pieces) != 3 || n != 3 || pieces[2].Size != 1<<20-5 {
		t.Fatalf("the chunks of a new transfer are %v, %d of them requested; want three", pieces, n)
	}
	if valid, added := transfer.Receive(pieces[1]); !valid || !added {
		t.Errorf("Receive of a requested chunk = %v, %v, want true, true", valid, added)
	}
	if valid, added := transfer.Receive(pieces[1]); !valid || added {
		t.Errorf("Receive of a held chunk = %v, %v, want true, false", valid, added)
	}
	first := pieces[0]
	transfer.Cancel() // the source is gone
	pieces = nil
	request()
	if len(pieces) != 2 || pieces[0] != first {
		t.Errorf("after the source was gone the chunks %v are missing, want the first and the last", pieces)
	}
	transfer.Cancel()
	for _, p := range pieces { // the canceled chunks arrive anyway
		transfer.Receive(p)
	}
	if n := transfer.Requested(); !transfer.IsComplete() || n != 0 {
		t.Errorf("after all chunks have arrived, IsComplete = %v and Requested = %d, want true and 0", transfer.IsComplete(), n)
	}
}

func TestTransferRefusesOtherChunks(t *testing.T) {
	transfer := largevalue.NewTransfer(manifestOf(1, 2))
	right, _ := transfer.Missing()
	for name, change := range map[string]func(*largevalue.Piece){
		"before the value": func(p *largevalue.Piece) { p.Offset = -1 },
		"between chunks":   func(p *largevalue.Piece) { p.Offset++ },
		"past the value":   func(p *largevalue.Piece) { p.Offset = 2 << 20 },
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
	o.Holds("a", m.Upload)
	down["b"] = true
	tick(interval, "c", "d")
	o.Fetches(patience/2, "c", m.Upload)
	tick(patience, "c") // d has asked for nothing
	if o.Finish(m.Upload) {
		t.Error("Finish = true while a peer is fetching the value, want false")
	}
	o.Holds("c", m.Upload)
	if !o.Finish(m.Upload) || !o.Finish(store.Upload{Number: 9}) {
		t.Error("Finish = false for an offer that waits for no peer, want true")
	}
	if got := o.NextTick(time.Hour); got != time.Hour {
		t.Errorf("without offers NextTick = %v, want the limit", got)
	}
}
