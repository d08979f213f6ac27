package memstore_test

import (
	"errors"
	"fmt"
	"runtime"
	"testing"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/memstore"
	"hearsay/store/storetest"
)

func Benchmark(b *testing.B) {
	storetest.Benchmark(b, func(*testing.B) store.Store { return memstore.New() })
}

// BenchmarkReplicaMemory reports the memory of one replica whose entries are shared: 10,000 keys of
// 1,000 origins.
func BenchmarkReplicaMemory(b *testing.B) {
	const keys, origins = 10_000, 1_000
	const stride = 7919 // a prime, so that the keys are not inserted in order
	entries := make([]*store.Entry, keys)
	for i := range entries {
		o := store.Origin{
			Node:        store.NodeID(fmt.Sprintf("node-%04d", i%origins)),
			Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}},
		}
		entries[i] = &store.Entry{
			Key:     store.Key{Namespace: "ns", Name: fmt.Sprintf("key-%05d", i*stride%keys)},
			Value:   make([]byte, 256),
			Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(i + 2)}, Origin: o},
			Seq:     uint64(i/origins + 1),
		}
	}
	var replicas []*memstore.Store
	before := heap()
	for b.Loop() {
		replicas = append(replicas, replica(b, entries))
	}
	b.ReportMetric(float64(heap()-before)/float64(len(replicas)), "B/replica")
	runtime.KeepAlive(replicas)
}

func replica(b *testing.B, entries []*store.Entry) *memstore.Store {
	s := memstore.New()
	for _, e := range entries {
		batch := s.NewBatch()
		row := store.Row{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp}
		o := e.Version.Origin
		if err := errors.Join(batch.Put(e), batch.Log(o, row), batch.SetSeq(o, e.Seq), batch.Commit(true), batch.Close()); err != nil {
			b.Fatal(err)
		}
	}
	return s
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
