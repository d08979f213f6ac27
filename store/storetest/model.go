package storetest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

// noLimit exceeds the number of entries and rows that the random operations can create.
const noLimit = 1000

// A model is the simplest possible implementation of a store. The tests compare a real store with
// it.
type model struct {
	entries  map[store.Key]*store.Entry
	newestIn map[int]clock.Timestamp // Bucket.Newest, by the index of the bucket
	rows     map[store.Dot]store.Row // by origin and sequence number
	vector   store.VersionVector
	trimmed  store.VersionVector
	newest   clock.Timestamp
	metas    map[string]string
}

func newModel() *model {
	return &model{
		entries:  map[store.Key]*store.Entry{},
		newestIn: map[int]clock.Timestamp{},
		rows:     map[store.Dot]store.Row{},
		metas:    map[string]string{},
	}
}

func (m *model) clone() *model {
	return &model{
		entries:  maps.Clone(m.entries),
		newestIn: maps.Clone(m.newestIn),
		rows:     maps.Clone(m.rows),
		vector:   m.vector.Clone(),
		trimmed:  m.trimmed.Clone(),
		newest:   m.newest,
		metas:    maps.Clone(m.metas),
	}
}

// write applies the same random operation to b and to m.
func (m *model) write(t *rapid.T, b store.Batch) {
	o := someOrigins.Draw(t, "origin")
	seq := rapid.Uint64Range(1, 6).Draw(t, "seq")
	operations := []string{"put", "put", "log", "log", "log", "vector", "remove", "trim", "meta"}
	switch rapid.SampledFrom(operations).Draw(t, "operation") {
	case "put":
		e := someEntries.Draw(t, "entry")
		must(t, b.Put(e))
		i := e.Key.Bucket()
		m.entries[e.Key] = e
		m.newestIn[i] = clock.Later(m.newestIn[i], e.Version.Timestamp)
		m.newest = clock.Later(m.newest, e.Version.Timestamp)
	case "log":
		r := store.Row{Seq: seq, Key: someKeys.Draw(t, "key"), Timestamp: someTimestamps.Draw(t, "timestamp")}
		must(t, b.Log(o, r))
		if seq > m.trimmed.At(o) {
			m.rows[store.Dot{Origin: o, Seq: seq}] = r
		}
		m.newest = clock.Later(m.newest, r.Timestamp)
	case "vector":
		trimmed := m.trimmed.At(o)
		complete := trimmed + uint64(len(m.rowsAfter(o, trimmed, noLimit)))
		seq = min(seq-1, complete) // may be 0, which removes the origin
		must(t, b.SetSeq(o, seq))
		m.vector.Reset(o, seq)
	case "remove":
		k := someKeys.Draw(t, "key")
		must(t, b.Remove(k))
		delete(m.entries, k)
	case "trim":
		must(t, b.Trim(o, seq))
		m.trimmed.Raise(o, seq)
		maps.DeleteFunc(m.rows, func(d store.Dot, _ store.Row) bool { return d.Origin == o && d.Seq <= seq })
	case "meta":
		name := rapid.SampledFrom(someMetas).Draw(t, "name")
		value := rapid.String().Draw(t, "value")
		must(t, b.SetMeta(name, []byte(value)))
		m.metas[name] = value
	}
}

func (m *model) removeOrigin(o store.Origin) {
	m.vector.Reset(o, 0)
	m.trimmed.Reset(o, 0)
	maps.DeleteFunc(m.rows, func(d store.Dot, _ store.Row) bool { return d.Origin == o })
}

func (m *model) collect(stable clock.Timestamp) (removed []*store.Entry) {
	for k, e := range m.entries {
		if e.CanCollect(stable) {
			removed = append(removed, e)
			delete(m.entries, k)
		}
	}
	return removed
}

func (m *model) scan(start, end store.Key, limit int) (found []*store.Entry) {
	for _, k := range slices.SortedFunc(maps.Keys(m.entries), store.Key.Compare) {
		inRange := k.Compare(start) >= 0 && (end == store.Key{} || k.Compare(end) < 0)
		if inRange && len(found) < limit {
			found = append(found, m.entries[k])
		}
	}
	return found
}

// rowsAfter returns consecutive rows and stops at the first gap.
func (m *model) rowsAfter(o store.Origin, after uint64, limit int) (found []store.Row) {
	for len(found) < limit {
		after++
		r, ok := m.rows[store.Dot{Origin: o, Seq: after}]
		if !ok {
			break
		}
		found = append(found, r)
	}
	return found
}

func (m *model) rowsAboveGaps(of func(store.NodeID) bool) (found []store.LogRow) {
	for d, r := range m.rows {
		if of(d.Origin.Node) && d.Seq > m.vector.At(d.Origin) {
			found = append(found, store.LogRow{Origin: d.Origin, Row: r})
		}
	}
	slices.SortFunc(found, func(a, b store.LogRow) int {
		return cmp.Or(a.Origin.Compare(b.Origin), cmp.Compare(a.Seq, b.Seq))
	})
	return found
}

// compare returns the first difference between s and m.
func (m *model) compare(s store.Store) error {
	entries, err := s.Scan(store.Key{}, store.Key{}, noLimit)
	if want := m.scan(store.Key{}, store.Key{}, noLimit); err != nil || !slices.EqualFunc(entries, want, equal) {
		return fmt.Errorf("the store holds %s (%v), want %s", showAll(entries), err, showAll(want))
	}
	if got, err := s.VersionVector(); err != nil || !slices.Equal(got, m.vector) {
		return fmt.Errorf("VersionVector = %v, %v, want %v", got, err, m.vector)
	}
	if got, err := s.Trimmed(); err != nil || !slices.Equal(got, m.trimmed) {
		return fmt.Errorf("the trimmed vector is %v, %v, want %v", got, err, m.trimmed)
	}
	if got, err := s.Newest(); err != nil || got != m.newest {
		return fmt.Errorf("the newest timestamp is %v, %v, want %v", got, err, m.newest)
	}
	for _, name := range someMetas {
		if got, err := s.Meta(name); err != nil || string(got) != m.metas[name] {
			return fmt.Errorf("Meta(%q) = %q, %v, want %q", name, got, err, m.metas[name])
		}
	}
	for _, d := range m.vector {
		if err := m.compareRows(s, d.Origin, m.trimmed.At(d.Origin), noLimit); err != nil {
			return err
		}
	}
	for _, node := range someNodes {
		others := func(id store.NodeID) bool { return id != node }
		if got, err := s.RowsAboveGaps(others, noLimit); err != nil || !slices.Equal(got, m.rowsAboveGaps(others)) {
			return fmt.Errorf("RowsAboveGaps of all but %q = %v, %v, want %v", node, got, err, m.rowsAboveGaps(others))
		}
	}
	return m.compareDigest(s)
}

func (m *model) compareRows(s store.Store, o store.Origin, after uint64, limit int) error {
	got, err := s.Rows(o, after, limit)
	if after < m.trimmed.At(o) {
		if err == nil {
			return fmt.Errorf("Rows(%v, %d, %d) = %v, want an error: trimmed", o, after, limit, got)
		}
		return nil
	}
	if want := m.rowsAfter(o, after, limit); err != nil || !slices.Equal(got, want) {
		return fmt.Errorf("Rows(%v, %d, %d) = %v, %v, want %v", o, after, limit, got, err, want)
	}
	return nil
}

func (m *model) compareDigest(s store.Store) error {
	buckets := map[int][]*store.Entry{}
	for k, e := range m.entries {
		buckets[k.Bucket()] = append(buckets[k.Bucket()], e)
	}
	digest, err := s.Digest()
	if err != nil {
		return fmt.Errorf("read the digest: %w", err)
	}
	for i := range store.Buckets {
		got := digest.At(i)
		want := store.Bucket{Newest: m.newestIn[i]}
		for _, e := range buckets[i] {
			want.Replace(nil, e)
		}
		if got != want {
			return fmt.Errorf("digest of bucket %d = %+v, want %+v", i, got, want)
		}
		if want.Count == 0 {
			continue
		}
		slices.SortFunc(buckets[i], func(a, b *store.Entry) int {
			return cmp.Or(cmp.Compare(a.Key.Hash(), b.Key.Hash()), a.Key.Compare(b.Key))
		})
		if held, err := s.Bucket(i); err != nil || !slices.EqualFunc(held, buckets[i], equal) {
			return fmt.Errorf("Bucket(%d) = %s, %v, want %s", i, showAll(held), err, showAll(buckets[i]))
		}
	}
	return nil
}

type getter interface {
	Get(key store.Key) (*store.Entry, error)
}

// compareGet looks up a random key.
func (m *model) compareGet(t *rapid.T, r getter) {
	k := someKeys.Draw(t, "key")
	if want := m.entries[k]; want != nil {
		wantEntry(t, r, want)
	} else if got, err := r.Get(k); !errors.Is(err, store.ErrNotFound) {
		t.Fatalf("Get(%q) = %s, %v, want ErrNotFound", k, show(got), err)
	}
}

func (m *model) compareReads(t *rapid.T, r store.Reader) {
	m.compareGet(t, r)
	start := someKeys.Draw(t, "start")
	end := someKeys.Draw(t, "end")
	limit := rapid.IntRange(-1, 60).Draw(t, "limit")
	want := m.scan(start, end, limit)
	if got, err := r.Scan(start, end, limit); err != nil || !slices.EqualFunc(got, want, equal) {
		t.Fatalf("Scan(%q, %q, %d) = %s, %v, want %s", start, end, limit, showAll(got), err, showAll(want))
	}
}

// A run pairs a store with the model of its expected content.
type run struct {
	store     store.Store
	model     *model
	unsynced  []*model // the states that a crash may leave, oldest first
	snapshots []modeledSnapshot
}

// A modeledSnapshot is an open snapshot with the content that it must keep.
type modeledSnapshot struct {
	store.Snapshot
	model *model
}

// commit fills a batch, and then randomly commits or discards it.
func (r *run) commit(t *rapid.T, fill func(store.Batch, *model)) {
	b := r.store.NewBatch()
	next := r.model.clone()
	defer b.Close()
	fill(b, next)
	next.compareGet(t, b)
	if err := r.model.compare(r.store); err != nil {
		t.Fatalf("before the commit: %v", err)
	}
	if rapid.IntRange(0, 4).Draw(t, "discard") == 4 {
		return
	}
	sync := rapid.Bool().Draw(t, "sync")
	must(t, b.Commit(sync))
	if sync {
		r.unsynced = nil
	}
	r.model = next
	r.unsynced = append(r.unsynced, next)
}

func (r *run) closeSnapshots(t *rapid.T) {
	for _, v := range r.snapshots {
		v.model.compareReads(t, v)
		must(t, v.Close())
	}
	r.snapshots = nil
}

// collect garbage collects with a small limit, so that it sometimes needs several batches.
func (r *run) collect(t *rapid.T) {
	stable := someTimestamps.Draw(t, "stable")
	limit := rapid.IntRange(1, 3).Draw(t, "limit")
	var got []*store.Entry
	for more := true; more; {
		commit(t, r.store, true, func(b store.Batch) (err error) {
			var removed []*store.Entry
			removed, more, err = b.Collect(stable, limit)
			if len(removed) > limit {
				t.Fatalf("Collect removed %d entries, the limit is %d", len(removed), limit)
			}
			got = append(got, removed...)
			return err
		})
	}
	want := r.model.collect(stable)
	for _, removed := range [][]*store.Entry{got, want} {
		slices.SortFunc(removed, func(a, b *store.Entry) int { return a.Key.Compare(b.Key) })
	}
	if !slices.EqualFunc(got, want, equal) {
		t.Fatalf("Collect(%v) removed %s, want %s", stable, showAll(got), showAll(want))
	}
	r.unsynced = []*model{r.model}
}

// crash crashes the store, and continues with the model of the state that has survived.
func (r *run) crash(t *rapid.T, crashStore func() store.Store) {
	r.closeSnapshots(t)
	r.store = crashStore()
	var diffs []error
	for _, m := range r.unsynced {
		err := m.compare(r.store)
		if err == nil {
			r.model = m
			r.unsynced = []*model{m}
			return
		}
		diffs = append(diffs, err)
	}
	t.Fatalf("a crash left none of the states since the last sync: %v", errors.Join(diffs...))
}

// testRandom applies random operations and compares every result with the model.
func testRandom(t *testing.T, open Opener) {
	rapid.Check(t, func(rt *rapid.T) {
		s, crash := open(t)
		r := &run{store: s, model: newModel()}
		r.unsynced = []*model{r.model}
		rt.Repeat(map[string]func(*rapid.T){
			"": func(t *rapid.T) { // rapid runs this check after every action
				if err := r.model.compare(r.store); err != nil {
					t.Fatal(err)
				}
			},
			"batch": func(t *rapid.T) {
				r.commit(t, func(b store.Batch, m *model) {
					for range rapid.IntRange(0, 8).Draw(t, "operations") {
						m.write(t, b)
					}
				})
			},
			"remove an origin": func(t *rapid.T) {
				o := someOrigins.Draw(t, "origin")
				r.commit(t, func(b store.Batch, m *model) {
					must(t, b.RemoveOrigin(o))
					m.removeOrigin(o)
				})
			},
			"collect": r.collect,
			"read": func(t *rapid.T) {
				r.model.compareReads(t, r.store)
				after := rapid.SampledFrom([]uint64{0, 1, 2, 3, 6, math.MaxUint64}).Draw(t, "after")
				limit := rapid.SampledFrom([]int{-1, 0, 1, 2, math.MaxInt}).Draw(t, "limit")
				if err := r.model.compareRows(r.store, someOrigins.Draw(t, "origin"), after, limit); err != nil {
					t.Fatal(err)
				}
			},
			"snapshot": func(t *rapid.T) {
				snap, err := r.store.Snapshot()
				must(t, err)
				r.snapshots = append(r.snapshots, modeledSnapshot{Snapshot: snap, model: r.model.clone()})
			},
			"crash": func(t *rapid.T) { r.crash(t, crash) },
		})
		r.closeSnapshots(rt)
		must(rt, r.store.Close())
	})
}
