package pebblestore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/pebblestore"
	"hearsay/store/storetest"
)

func Benchmark(b *testing.B) {
	storetest.Benchmark(b, func(b *testing.B) store.Store {
		opt := pebblestore.DefaultOptions()
		opt.EntryCacheBytes = 0 // so that reads measure Pebble
		s, err := pebblestore.Open(b.TempDir(), opt)
		if err != nil {
			b.Fatal(err)
		}
		return s
	})
}

// BenchmarkRandomWrites writes random keys with 256 bytes as a node does, but without syncs. The
// processor time includes Pebble's flushes and compactions, so it needs -benchtime 500000x.
func BenchmarkRandomWrites(b *testing.B) {
	for _, c := range []struct {
		name                    string
		stored, keys, perCommit int
	}{
		{name: "overwrite", stored: 100_000, keys: 100_000, perCommit: 16},
		{name: "load", keys: 1 << 60, perCommit: 2500},
	} {
		b.Run(c.name, func(b *testing.B) {
			opt := pebblestore.DefaultOptions()
			opt.CacheBytes, opt.EntryCacheBytes = 384<<20, 128<<20 // those of a node with 4 GiB
			s, err := pebblestore.Open(b.TempDir(), opt)
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			w := &randomWriter{store: s, values: rand.NewChaCha8([32]byte{})}
			w.write(b, c.stored, c.perCommit, func() int { return int(w.seq) })

			keys := rand.New(rand.NewPCG(1, 2))
			cpu, bytes := processorTime(), w.tableBytes(b)
			b.ResetTimer()
			w.write(b, b.N, c.perCommit, func() int { return 1 + keys.IntN(c.keys) })
			b.ReportMetric(float64(processorTime()-cpu)/float64(b.N), "cpu-ns/op")
			b.ReportMetric(float64(w.tableBytes(b)-bytes)/float64(b.N), "table-B/op")
		})
	}
}

type randomWriter struct {
	store  *pebblestore.Store
	values *rand.ChaCha8
	seq    uint64
}

// write makes count writes, and reads each commit back like a node that sends it to a peer.
func (w *randomWriter) write(b *testing.B, count, perCommit int, nextKey func() int) {
	for ; count > 0; count -= perCommit {
		batch, before := w.store.NewBatch(), w.seq
		var errs []error
		for range min(count, perCommit) {
			w.seq++
			e := &store.Entry{
				Key:     store.Key{Namespace: "bench", Name: fmt.Sprint("key-", nextKey())},
				Value:   make([]byte, 256),
				Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(w.seq)}, Origin: fra},
				Seq:     w.seq,
			}
			_, _ = w.values.Read(e.Value) // never fails
			errs = append(errs, batch.Put(e), batch.Log(fra, store.Row{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp}))
		}
		errs = append(errs, batch.SetSeq(fra, w.seq), batch.Commit(false), batch.Close())
		rows, err := w.store.Rows(fra, before, perCommit)
		for _, row := range rows {
			_, err := w.store.Get(row.Key)
			errs = append(errs, err)
		}
		if err := errors.Join(append(errs, err)...); err != nil {
			b.Fatal(err)
		}
	}
}

// tableBytes returns how many bytes the flushes and compactions have written.
func (w *randomWriter) tableBytes(b *testing.B) (total uint64) {
	stats, err := w.store.Stats()
	if err != nil {
		b.Fatal(err)
	}
	for _, level := range stats.Pebble.Levels {
		total += level.TableBytesFlushed + level.TableBytesCompacted
	}
	return total
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
