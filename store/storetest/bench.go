package storetest

import (
	"errors"
	"fmt"
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

const benchKeys = 100_000

// Benchmark measures commits and reads with values of 256 bytes. It closes the stores that open
// returns.
func Benchmark(b *testing.B, open func(b *testing.B) store.Store) {
	benchmarkCommits(b, open)
	s := open(b)
	defer s.Close()
	benchmarkReads(b, s)
}

func benchmarkCommits(b *testing.B, open func(b *testing.B) store.Store) {
	for _, c := range []struct {
		name  string
		count uint64
		sync  bool
	}{
		{"Commit/sync=true", 1, true},
		{"Commit/sync=false", 1, false},
		{"Commit/entries=100", 100, true},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := open(b)
			defer s.Close()
			for seq := uint64(0); b.Loop(); seq += c.count {
				fillStore(b, s, seq+1, seq+c.count, c.sync)
			}
		})
	}
}

func benchmarkReads(b *testing.B, s store.Store) {
	const batchSize, pageSize = 1000, 100
	for seq := uint64(0); seq < benchKeys; seq += batchSize {
		fillStore(b, s, seq+1, seq+batchSize, false)
	}
	snap, err := s.Snapshot()
	must(b, err)
	defer snap.Close()

	// run measures read at scattered writes, each of which a whole page follows.
	run := func(name string, read func(seq uint64) error) {
		b.Run(name, func(b *testing.B) {
			const stride = 7919 // a prime
			for seq := uint64(1); b.Loop(); seq = (seq+stride)%(benchKeys-pageSize) + 1 {
				if err := read(seq); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	wantPage := func(found int, err error) error {
		if err == nil && found != pageSize {
			return fmt.Errorf("got %d results, want %d", found, pageSize)
		}
		return err
	}
	run("Get/hit", func(seq uint64) error {
		_, err := snap.Get(benchEntry(seq).Key)
		return err
	})
	run("Get/miss", func(seq uint64) error {
		k := benchEntry(seq).Key
		k.Name += "x"
		if _, err := snap.Get(k); !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("Get(%v) = %w", k, err)
		}
		return nil
	})
	run("Scan/entries=100", func(seq uint64) error {
		entries, err := snap.Scan(benchEntry(seq).Key, store.Key{}, pageSize)
		return wantPage(len(entries), err)
	})
	run("Rows/rows=100", func(seq uint64) error {
		rows, err := s.Rows(fra, seq, pageSize)
		return wantPage(len(rows), err)
	})
	run("Snapshot", func(uint64) error {
		snap, err := s.Snapshot()
		return errors.Join(err, snap.Close())
	})
}

// fillStore commits the writes numbered first to last as one batch. Like a node, it looks up each
// key before writing it.
func fillStore(t tb, s store.Store, first, last uint64, sync bool) {
	commit(t, s, sync, func(b store.Batch) error {
		for seq := first; seq <= last; seq++ {
			e := benchEntry(seq)
			if _, err := b.Get(e.Key); err != nil && !errors.Is(err, store.ErrNotFound) {
				return err
			}
			must(t, b.Put(e))
			must(t, b.Log(fra, store.Row{Seq: seq, Key: e.Key, Timestamp: e.Version.Timestamp}))
		}
		return b.SetSeq(fra, last)
	})
}

var benchValue = make([]byte, 256)

func benchEntry(seq uint64) *store.Entry {
	return &store.Entry{
		Key:     store.Key{Namespace: "bench", Name: fmt.Sprintf("key-%012d", seq)},
		Value:   benchValue,
		Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(seq)}, Origin: fra},
		Seq:     seq,
	}
}
