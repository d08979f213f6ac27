package storetest

import (
	"errors"
	"strconv"
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

// cases cover the behavior that the random operations do not reach. Each gets the results of an
// Opener.
var cases = []struct {
	name string
	test func(t *testing.T, s store.Store, crash func() store.Store)
}{
	{"the longest key and a large value fit", testLongestEntry},
	{"a missing row is an error", testMissingRow},
	{"the last change to an origin in a batch counts", testLastChangeToOrigin},
	{"a batch that is not committed leaves no trace", testUncommittedBatch},
	{"SetBucket overwrites a bucket", testSetBucket},
	{"results do not change later", testResultsAreStable},
	{"a batch is used once, and not after a crash", testBatchIsUsedOnce},
	{"staging is written in any order and read within its length", testStagingOrder},
	{"an upload is retained while an entry refers to it", testUploadIsRetained},
	{"a crash undoes a lost commit's changes to uploads", testCrashUndoesUploads},
	{"calls after Close return ErrClosed", testCallsAfterClose},
}

func testLongestEntry(t *testing.T, s store.Store, _ func() store.Store) {
	e := put("", string(make([]byte, 8<<20)), 1)
	e.Key = store.Key{Namespace: string(make([]byte, store.MaxNamespace)), Name: string(make([]byte, store.MaxName))}
	commit(t, s, true, func(b store.Batch) error { return b.Put(e) })
	wantEntry(t, s, e)
}

func testMissingRow(t *testing.T, s store.Store, _ func() store.Store) {
	commit(t, s, true, func(b store.Batch) error {
		if err := b.Log(fra, store.Row{Seq: 0}); err == nil {
			t.Error("Log of row 0 = nil, want an error")
		}
		must(t, b.Log(fra, store.Row{Seq: 1}))
		must(t, b.Log(fra, store.Row{Seq: 3}))
		return b.SetSeq(fra, 3)
	})
	if got, err := s.Rows(fra, 0, 10); err == nil {
		t.Errorf("Rows over a missing row = %v, want an error", got)
	}
}

func testLastChangeToOrigin(t *testing.T, s store.Store, crash func() store.Store) {
	advance := func(b store.Batch, seq uint64) error {
		return errors.Join(b.Log(fra, store.Row{Seq: seq}), b.SetSeq(fra, seq))
	}
	// check commits a batch, and checks the range of the log both before and after a crash.
	check := func(wantSeq, wantTrimmed uint64, fill func(store.Batch) error) {
		t.Helper()
		commit(t, s, true, fill)
		for _, when := range []string{"before", "after"} {
			if when == "after" {
				s = crash()
			}
			vector, err := s.VersionVector()
			trimmed, trimmedErr := s.Trimmed()
			must(t, errors.Join(err, trimmedErr))
			if vector.At(fra) != wantSeq || trimmed.At(fra) != wantTrimmed {
				t.Errorf("%s a crash the log has the rows (%d, %d], want (%d, %d]",
					when, trimmed.At(fra), vector.At(fra), wantTrimmed, wantSeq)
			}
		}
	}
	check(2, 1, func(b store.Batch) error { return errors.Join(advance(b, 1), advance(b, 2), b.Trim(fra, 1)) })
	check(1, 0, func(b store.Batch) error { return errors.Join(b.Trim(fra, 2), b.RemoveOrigin(fra), advance(b, 1)) })
	check(2, 1, func(b store.Batch) error {
		return errors.Join(b.RemoveOrigin(fra), advance(b, 1), advance(b, 2), b.Trim(fra, 1))
	})
	check(0, 0, func(b store.Batch) error { return errors.Join(advance(b, 3), b.RemoveOrigin(fra)) })
}

func testUncommittedBatch(t *testing.T, s store.Store, _ func() store.Store) {
	for _, size := range []int{1, 1000} {
		b := s.NewBatch()
		for i := range size {
			must(t, b.Put(put(strconv.Itoa(i), "value", 1)))
		}
		must(t, errors.Join(b.Log(fra, store.Row{Seq: 1}), b.SetSeq(fra, 1), b.Close()))
		commit(t, s, true, func(b store.Batch) error {
			_, err := b.Get(key("0"))
			wantError(t, "Get in the next batch", err, store.ErrNotFound)
			return nil
		})
		vector, err := s.VersionVector()
		digest, digestErr := s.Digest()
		must(t, errors.Join(err, digestErr))
		if len(vector) > 0 {
			t.Errorf("the version vector is %v, want it empty", vector)
		}
		if count := digest.At(key("0").Bucket()).Count; count > 0 {
			t.Errorf("the bucket has %d entries, want none", count)
		}
	}
}

func testSetBucket(t *testing.T, s store.Store, _ func() store.Store) {
	wrong := store.Bucket{Count: 7, Sum: store.Fingerprint{1, 2}}
	commit(t, s, true, func(b store.Batch) error { return b.SetBucket(9, wrong) })
	if digest, err := s.Digest(); err != nil || digest.At(9) != wrong {
		t.Errorf("bucket = %+v, %v, want %+v", digest.At(9), err, wrong)
	}
}

func testResultsAreStable(t *testing.T, s store.Store, _ func() store.Store) {
	write := func(seq uint64) {
		commit(t, s, true, func(b store.Batch) error {
			must(t, b.Put(put("a", "value", int64(seq))))
			must(t, b.Log(fra, store.Row{Seq: seq}))
			return b.SetSeq(fra, seq)
		})
	}
	write(1)
	vector, err := s.VersionVector()
	must(t, err)
	all, err := s.Scan(store.Key{}, store.Key{}, 10)
	must(t, err)
	write(2)
	if vector[0].Seq != 1 {
		t.Errorf("a commit changed an earlier result of VersionVector to %v", vector)
	}
	if all[0].Seq != 1 {
		t.Errorf("a commit changed an earlier result of Scan to %s", show(all[0]))
	}

	// Nor does the store change when the caller modifies the results.
	vector[0].Seq = 99
	all[0] = nil
	if vector, err := s.VersionVector(); err != nil || vector.At(fra) != 2 {
		t.Errorf("VersionVector after a change of its result = %v, %v, want 2", vector, err)
	}
	wantEntry(t, s, put("a", "value", 2))
}

func testBatchIsUsedOnce(t *testing.T, s store.Store, crash func() store.Store) {
	b := s.NewBatch()
	old := s.NewBatch()
	must(t, b.Commit(true))
	if err := b.Put(put("a", "1", 1)); err == nil {
		t.Error("Put after Commit = nil, want an error")
	}
	if err := b.Commit(true); err == nil {
		t.Error("second Commit = nil, want an error")
	}
	must(t, b.Close())

	must(t, old.Put(put("a", "1", 1)))
	s = crash()
	_ = old.Commit(true) // either fails or changes only the store from before the crash
	must(t, old.Close())
	_, err := s.Get(key("a"))
	wantError(t, "Get", err, store.ErrNotFound)
}

func testStagingOrder(t *testing.T, s store.Store, _ func() store.Store) {
	u := upload(1)
	data := []byte("ghi")
	must(t, s.Drop(u))
	must(t, s.Stage(u, 6, data))
	data[0] = 'x' // the store must not retain the caller's buffer
	stage(t, s, u, "abc")
	must(t, s.Stage(u, 3, []byte("def")))
	wantStaged(t, s, u, "abcdefghi")
	wantError(t, "ReadStaged past the end", s.ReadStaged(u, 6, make([]byte, 4)), store.ErrNotFound)
	must(t, s.Drop(u))
	stage(t, s, u, "a") // starts a new, empty upload
	wantError(t, "ReadStaged past the end", s.ReadStaged(u, 0, make([]byte, 2)), store.ErrNotFound)
}

func testUploadIsRetained(t *testing.T, s store.Store, crash func() store.Store) {
	kept := upload(1)
	released := upload(2)
	discarded := upload(3)
	unsynced := upload(4)
	for _, u := range []store.Upload{kept, released, discarded} {
		stage(t, s, u, "abc")
	}
	must(t, s.Stage(unsynced, 0, []byte("abc")))

	// A batch that is not committed retains nothing.
	b := s.NewBatch()
	must(t, b.Put(large("b", discarded)))
	must(t, b.Close())

	// An upload stays retained if its entry is overwritten, or if it is released and then put
	// again.
	commit(t, s, true, func(b store.Batch) error {
		must(t, b.Put(large("a", released)))
		must(t, b.Put(large("a", kept)))
		must(t, b.Release(kept))
		return b.Put(large("a", kept))
	})
	must(t, s.Drop(released))
	wantStaged(t, s, released, "abc")
	wantRetained(t, s, map[store.Upload]bool{kept: true, released: true, discarded: false, upload(5): false})

	// Release leaves the bytes to Sweep.
	commit(t, s, true, func(b store.Batch) error { return b.Release(released) })
	wantStaged(t, s, released, "abc")
	wantRetained(t, s, map[store.Upload]bool{kept: true, released: false})
	s = crash()
	must(t, s.Sweep())
	wantStaged(t, s, kept, "abc")
	for _, u := range []store.Upload{released, discarded, unsynced} {
		wantError(t, "ReadStaged", s.ReadStaged(u, 0, make([]byte, 1)), store.ErrNotFound)
	}
}

func wantRetained(t *testing.T, s store.Store, want map[store.Upload]bool) {
	t.Helper()
	for u, retained := range want {
		if got, err := s.Retains(u); err != nil || got != retained {
			t.Errorf("Retains(%v) = %v, %v, want %v", u, got, err, retained)
		}
	}
}

func testCrashUndoesUploads(t *testing.T, s store.Store, crash func() store.Store) {
	old, next := upload(1), upload(2)
	stage(t, s, old, "old")
	stage(t, s, next, "new")
	commit(t, s, true, func(b store.Batch) error { return b.Put(large("a", old)) })
	commit(t, s, false, func(b store.Batch) error {
		must(t, b.Release(old))
		return b.Put(large("a", next))
	})
	s = crash()
	must(t, s.Sweep())
	e, err := s.Get(key("a"))
	must(t, err)
	lost := old
	if e.Manifest.Upload == old {
		lost = next
	}
	must(t, s.ReadStaged(e.Manifest.Upload, 0, make([]byte, 3)))
	wantError(t, "ReadStaged", s.ReadStaged(lost, 0, make([]byte, 1)), store.ErrNotFound)
}

func testCallsAfterClose(t *testing.T, s store.Store, _ func() store.Store) {
	snap, err := s.Snapshot()
	must(t, err)
	must(t, snap.Close())
	open := s.NewBatch()
	must(t, s.Close())
	calls := map[string]error{
		"Snapshot.Close": snap.Close(),
		"Close":          s.Close(),
		"Stage":          s.Stage(upload(1), 0, nil),
		"SyncStaged":     s.SyncStaged(upload(1)),
		"ReadStaged":     s.ReadStaged(upload(1), 0, nil),
		"Drop":           s.Drop(upload(1)),
		"Sweep":          s.Sweep(),
	}
	_, calls["Snapshot.Get"] = snap.Get(key("a"))
	_, calls["Snapshot.Scan"] = snap.Scan(store.Key{}, store.Key{}, 1)
	_, calls["Get"] = s.Get(key("a"))
	_, calls["Scan"] = s.Scan(store.Key{}, store.Key{}, 1)
	_, calls["Rows"] = s.Rows(fra, 0, 1)
	_, calls["RowsAboveGaps"] = s.RowsAboveGaps(func(store.NodeID) bool { return true }, 1)
	_, calls["VersionVector"] = s.VersionVector()
	_, calls["Trimmed"] = s.Trimmed()
	_, calls["Newest"] = s.Newest()
	_, calls["Retains"] = s.Retains(upload(1))
	_, calls["Meta"] = s.Meta("m")
	_, calls["Digest"] = s.Digest()
	_, calls["Bucket"] = s.Bucket(0)
	_, calls["Snapshot"] = s.Snapshot()
	for name, b := range map[string]store.Batch{"an older batch": open, "a new batch": s.NewBatch()} {
		_, calls["Get of "+name] = b.Get(key("a"))
		_, _, calls["Collect of "+name] = b.Collect(clock.Timestamp{Wall: 1}, 1)
		calls["Put of "+name] = b.Put(put("a", "1", 1))
		calls["Remove of "+name] = b.Remove(key("a"))
		calls["Commit of "+name] = b.Commit(true)
		must(t, b.Close())
	}
	for call, err := range calls {
		wantError(t, call+" after Close", err, store.ErrClosed)
	}
}

func upload(number uint64) store.Upload { return store.Upload{Boot: 1 << 63, Number: number} }

// large returns an entry with a value of three bytes in u.
func large(name string, u store.Upload) *store.Entry {
	e := put(name, "", 1)
	e.Value = nil
	e.Manifest = &store.Manifest{Upload: u, Size: 3, ChunkBytes: 3, Hashes: make([]store.Hash, 1)}
	return e
}

func stage(t tb, s store.Store, u store.Upload, data string) {
	t.Helper()
	must(t, s.Stage(u, 0, []byte(data)))
	must(t, s.SyncStaged(u))
}

func wantStaged(t tb, s store.Store, u store.Upload, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if err := s.ReadStaged(u, 0, got); err != nil || string(got) != want {
		t.Fatalf("ReadStaged(%v) = %q, %v, want %q", u, got, err, want)
	}
}
