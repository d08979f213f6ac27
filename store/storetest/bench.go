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

	s := open(b)
	defer s.Close()
	for seq := uint64(1); seq <= benchKeys; seq += 1000 {
		fillStore(b, s, seq, seq+999, false)
	}
	snap, err := s.Snapshot()
	must(b, err)
	defer snap.Close()
	for _, c := range []struct {
		name string
		read func(seq uint64) (found int, err error)
		want int
	}{
		{"Get/hit", func(seq uint64) (int, error) {
			_, err := snap.Get(benchEntry(seq).Key)
			return 0, err
		}, 0},
		{"Get/miss", func(seq uint64) (int, error) {
			k := benchEntry(seq).Key
			k.Name += "x"
			if _, err := snap.Get(k); !errors.Is(err, store.ErrNotFound) {
				return 0, fmt.Errorf("Get(%v) = %w", k, err)
			}
			return 0, nil
		}, 0},
		{"Scan/entries=100", func(seq uint64) (int, error) {
			got, err := snap.Scan(benchEntry(seq).Key, store.Key{}, 100)
			return len(got), err
		}, 100},
		{"Rows/rows=100", func(seq uint64) (int, error) {
			got, err := s.Rows(fra, seq, 100)
			return len(got), err
		}, 100},
		{"Snapshot", func(uint64) (int, error) {
			snap, err := s.Snapshot()
			return 0, errors.Join(err, snap.Close())
		}, 0},
	} {
		b.Run(c.name, func(b *testing.B) {
			const stride = 7919 // a prime, which scatters the reads
			for seq := uint64(1); b.Loop(); seq = (seq+stride)%(benchKeys-100) + 1 {
				if found, err := c.read(seq); err != nil || found != c.want {
					b.Fatalf("got %d results and %v, want %d", found, err, c.want)
				}
			}
		})
	}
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
		Version: store.Version{Timestamp: clock.Timestamp{Wall: int64(seq)}, Origin: fra},
		Seq:     seq,
	}
}
