package pebblestore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// valueBytes is the size of each value in these tests. It takes 32 values to reach the least
// garbage that Compact frees, which is 1 MiB.
const valueBytes = 32 << 10

// change commits one batch that calls f for n keys of a namespace.
func change(t testing.TB, s store.Store, namespace string, n int, f func(store.Batch, store.Key) error) {
	t.Helper()
	b := s.NewBatch()
	defer b.Close()
	for i := range n {
		if err := f(b, store.Key{Namespace: namespace, Name: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Commit(true); err != nil {
		t.Fatal(err)
	}
}

// putRandom puts an incompressible value that expires one second after the Unix epoch.
func putRandom(b store.Batch, key store.Key) error {
	e := &store.Entry{Key: key, Value: make([]byte, valueBytes), Expires: 1}
	var seed [32]byte
	copy(seed[:], key.String())
	_, _ = rand.NewChaCha8(seed).Read(e.Value) // never fails
	return b.Put(e)
}

func putTombstone(b store.Batch, key store.Key) error {
	return b.Put(&store.Entry{Key: key, Tombstone: true})
}

// collectExpired commits the garbage collection of all values that putRandom has written.
func collectExpired(t *testing.T, s store.Store) {
	t.Helper()
	b := s.NewBatch()
	_, _, err := b.Collect(clock.Timestamp{Wall: clock.Time(2 * time.Second)}, 1000)
	if err := errors.Join(err, b.Commit(true), b.Close()); err != nil {
		t.Fatal(err)
	}
}

// filled returns a store whose tables have the given number of values in each namespace.
func filled(t *testing.T, fs vfs.FS, values map[string]int) *pebblestore.Store {
	t.Helper()
	s := open(t, fs)
	for namespace, n := range values {
		change(t, s, namespace, n, putRandom)
	}
	if err := s.CompactAll(); err != nil {
		t.Fatal(err)
	}
	return s
}

// wantCompacted calls Compact, and checks how many values fit into the tables afterwards. Keys and
// indexes may add one percent.
func wantCompacted(t *testing.T, s *pebblestore.Store, want int64) {
	t.Helper()
	if err := s.Compact(t.Context()); err != nil {
		t.Fatalf("Compact: %v", err)
	}
	stats, err := s.Stats()
	if err != nil {
		t.Fatal(err)
	}
	if got := stats.Pebble.Total().TablesSize / valueBytes; got < want || got > want+want/100 {
		t.Errorf("after Compact, the tables are as large as %d values, want %d", got, want)
	}
}

func TestCompactFreesDeletedValues(t *testing.T) {
	tests := []struct {
		name            string
		values, deleted map[string]int
		want            int64
	}{
		{"a whole namespace", map[string]int{"a": 40}, map[string]int{"a": 40}, 0},
		{"part of a namespace", map[string]int{"a": 100}, map[string]int{"a": 40}, 60},
		{"a small namespace beside a large one", map[string]int{"a": 40, "b": 450}, map[string]int{"a": 40}, 450},
		{"several small namespaces", map[string]int{"a": 20, "b": 20}, map[string]int{"a": 20, "b": 20}, 0},
		{"not for less than a tenth of a namespace", map[string]int{"a": 450}, map[string]int{"a": 40}, 450},
		{"not for less than a mebibyte", map[string]int{"a": 31}, map[string]int{"a": 31}, 31},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := filled(t, vfs.NewMem(), tt.values)
			for namespace, n := range tt.deleted {
				change(t, s, namespace, n, putTombstone)
			}
			wantCompacted(t, s, tt.want)
		})
	}
}

func TestCompactFreesExpiredValues(t *testing.T) {
	s := filled(t, vfs.NewMem(), map[string]int{"a": 40})
	collectExpired(t, s)
	wantCompacted(t, s, 0)
}

func TestCompactRemembersGarbageAcrossARestart(t *testing.T) {
	fs := vfs.NewMem()
	s := filled(t, fs, map[string]int{"a": 40})
	change(t, s, "a", 40, putTombstone)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Compact(canceled); !errors.Is(err, context.Canceled) {
		t.Errorf("Compact with a canceled context = %v, want %v", err, context.Canceled)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	wantCompacted(t, open(t, fs), 0)
}

// A compaction would move the values that a snapshot can read to the last level, where they would
// stay.
func TestCompactWaitsForOlderSnapshots(t *testing.T) {
	s := filled(t, vfs.NewMem(), map[string]int{"a": 40})
	older, olderErr := s.Snapshot()
	change(t, s, "a", 40, putTombstone)
	newer, newerErr := s.Snapshot()
	if err := errors.Join(olderErr, newerErr); err != nil {
		t.Fatal(err)
	}
	defer newer.Close()
	wantCompacted(t, s, 40)
	if err := older.Close(); err != nil {
		t.Fatal(err)
	}
	change(t, s, "a", 0, nil) // a commit that deletes nothing must not make Compact wait for the newer snapshot
	wantCompacted(t, s, 0)
}

func TestCompactCountsGarbageOnce(t *testing.T) {
	s := filled(t, vfs.NewMem(), map[string]int{"a": 80})
	change(t, s, "a", 40, putTombstone)
	wantCompacted(t, s, 40)
	change(t, s, "a", 45, putTombstone) // five more values are too few, unless the first 40 count again
	wantCompacted(t, s, 40)
	change(t, s, "a", 80, putTombstone)
	wantCompacted(t, s, 0)
}

func TestCompactLeavesNoValuesInTheLogs(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := openSmall(t, fs)
	for i := range 20 {
		change(t, s, fmt.Sprint(i), 3, putRandom)
	}
	collectExpired(t, s)
	wantCompacted(t, s, 0)
	write(t, s, 1, true)

	names, err := fs.List("data")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		info, err := fs.Stat(fs.PathJoin("data", name))
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() >= valueBytes {
			t.Errorf("%s has %d bytes, want none of the deleted values", name, info.Size())
		}
	}
	if _, err := open(t, fs.CrashClone(vfs.CrashCloneCfg{})).Get(row(1).Key); err != nil {
		t.Errorf("after a crash, the write that followed Compact is lost: %v", err)
	}
}

// Compact must never empty a log that has commits which are not in a table yet.
func TestCompactLosesNoConcurrentCommit(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := openSmall(t, fs)
	seq := uint64(0)
	for round := range 5 {
		change(t, s, "a", 40, putRandom)
		change(t, s, "a", 40, putTombstone)
		compacted := make(chan error, 1)
		go func() { compacted <- s.Compact(t.Context()) }()
		for len(compacted) == 0 {
			seq++
			write(t, s, seq, true)
		}
		if err := <-compacted; err != nil {
			t.Fatal(err)
		}
		rows, err := open(t, fs.CrashClone(vfs.CrashCloneCfg{})).Rows(fra, 0, int(seq))
		if err != nil || len(rows) != int(seq) {
			t.Fatalf("after a crash in round %d, the log has %d rows, %v, want %d", round, len(rows), err, seq)
		}
	}
}

// A tenancy is a store with namespaces of equal size, some of which lose a fifth of their values.
type tenancy struct {
	namespaces, valuesEach int
	deletingEvery          int // 1 if all namespaces lose values, 2 if every second one does, and so on
}

// compactionCost fills s, deletes values, and returns the bytes that compactions write during one
// call of Compact. Meanwhile a client keeps writing to all namespaces.
func (ten tenancy) compactionCost(t testing.TB, s *pebblestore.Store) uint64 {
	name := func(i int) string { return fmt.Sprintf("%05d", i) }
	for i := range ten.namespaces {
		change(t, s, name(i), ten.valuesEach, putRandom)
	}
	if err := s.CompactAll(); err != nil {
		t.Fatal(err)
	}
	for i := 0; i < ten.namespaces; i += ten.deletingEvery {
		change(t, s, name(i), ten.valuesEach/5, putTombstone)
	}

	written := func() uint64 {
		stats, err := s.Stats()
		if err != nil {
			t.Fatal(err)
		}
		return stats.Pebble.Total().TableBytesCompacted
	}
	before := written()
	compacted := make(chan error, 1)
	go func() { compacted <- s.Compact(t.Context()) }()
	for tick := time.Tick(time.Millisecond); len(compacted) == 0; <-tick {
		const perCommit = 20
		change(t, s, "", perCommit, func(b store.Batch, _ store.Key) error {
			return b.Put(&store.Entry{Key: store.Key{Namespace: name(rand.N(ten.namespaces)), Name: "hits"}})
		})
	}
	if err := <-compacted; err != nil {
		t.Fatal(err)
	}
	return written() - before
}

// Pebble may compact the tables of the three flushes of Compact, each of which overlaps all data.
func TestCompactCostsTheSameForManyNamespaces(t *testing.T) {
	const values = 250
	for _, namespaces := range []int{1, 50} {
		s := open(t, vfs.NewMem())
		ten := tenancy{namespaces: namespaces, valuesEach: values / namespaces, deletingEvery: 1}
		if got := ten.compactionCost(t, s) / valueBytes; got < values/2 || got > 3*values {
			t.Errorf("with %d namespaces, Compact rewrites %d values, want each of the %d at most three times", namespaces, got, values)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// BenchmarkCompact frees space in a store of 2 GB.
func BenchmarkCompact(b *testing.B) {
	const values = 60_000
	for _, tt := range []struct{ namespaces, deleting int }{{10, 10}, {600, 600}, {600, 100}, {600, 40}, {600, 5}} {
		b.Run(fmt.Sprintf("namespaces=%d/deleting=%d", tt.namespaces, tt.deleting), func(b *testing.B) {
			ten := tenancy{namespaces: tt.namespaces, valuesEach: values / tt.namespaces, deletingEvery: tt.namespaces / tt.deleting}
			for b.Loop() {
				s, err := pebblestore.Open(b.TempDir(), pebblestore.DefaultOptions())
				if err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(float64(ten.compactionCost(b, s))/1e6, "MB-written/op")
				if err := s.Close(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
