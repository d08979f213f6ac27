package pebblestore_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/pebblestore"
	"hearsay/store/storetest"
)

// A crash loses unsynced data, all of it or some blocks. The cache of entries is absent, has room
// for one small entry in each shard, or evicts nothing.
func TestContract(t *testing.T) {
	for _, tt := range []struct {
		kept       int
		cacheBytes int64
	}{{kept: 0}, {kept: 50, cacheBytes: 48 << 10}, {kept: 0, cacheBytes: 16 << 20}} {
		kept := tt.kept
		t.Run(fmt.Sprintf("%d percent of the unsynced blocks are kept, with a cache of %d bytes", kept, tt.cacheBytes), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(1, uint64(kept)))
			storetest.Run(t, func(t *testing.T) (store.Store, func() store.Store) {
				fs := vfs.NewCrashableMem()
				s := openUnverified(t, fs, tt.cacheBytes)
				return s, func() store.Store {
					fs = fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: kept, RNG: rng})
					if err := s.Close(); err != nil {
						t.Fatalf("Close of the crashed store: %v", err)
					}
					s = openUnverified(t, fs, tt.cacheBytes)
					return s
				}
			})
		})
	}
}

// openUnverified opens a store without verifying its large values, whose manifests storetest makes
// up.
func openUnverified(t *testing.T, fs vfs.FS, entryCacheBytes int64) *pebblestore.Store {
	t.Helper()
	opt := pebblestore.DefaultOptions()
	opt.VerifyBytes = 0
	opt.EntryCacheBytes = entryCacheBytes
	return openWith(t, fs, opt)
}

// The power may fail at any sync of a run that flushes and compacts. Each such disk must open with
// every synced commit and a prefix of the later ones.
func TestPowerLossAtAnySync(t *testing.T) {
	disk := vfs.NewCrashableMem()
	var mu sync.Mutex // guards the variables below: Pebble syncs from several goroutines
	var losses []powerLoss
	acknowledged := 0
	rng := rand.New(rand.NewPCG(1, 2))
	fs := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
			mu.Lock()
			defer mu.Unlock()
			keptPercent := 50 * (len(losses) % 2) // every other crash keeps half of the unsynced data
			crashed := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: keptPercent, RNG: rng})
			losses = append(losses, powerLoss{fs: crashed, acknowledged: acknowledged})
		}
		return nil
	}))

	s := openSmall(t, fs)
	const commits = 100
	for i := uint64(1); i <= commits; i++ {
		sync := i%3 == 0
		if err := commitWrite(s, numbered(i), sync); err != nil {
			t.Fatalf("commit %d: %v", i, err)
		}
		if sync {
			mu.Lock()
			acknowledged = int(i)
			mu.Unlock()
		}
	}
	if err := s.Close(); err != nil {
		t.Fatalf("Close: %v", err)
	}

	if len(losses) < commits/3 {
		t.Fatalf("%d syncs were seen, want at least one per synced commit, %d", len(losses), commits/3)
	}
	for i, loss := range losses {
		if err := loss.check(t); err != nil {
			t.Errorf("power loss %d of %d, %d commits acknowledged: %v", i, len(losses), loss.acknowledged, err)
		}
	}
}

// A powerLoss is the disk that a crash left.
type powerLoss struct {
	fs           *vfs.MemFS
	acknowledged int
}

// check opens the disk, which must hold a prefix of the commits that includes all acknowledged
// ones.
func (loss powerLoss) check(t *testing.T) error {
	s := openSmall(t, loss.fs)
	defer s.Close()
	vector, err := s.VersionVector()
	if err != nil {
		return err
	}
	through := vector.At(fra)
	if through < uint64(loss.acknowledged) {
		return fmt.Errorf("only %d commits are left", through)
	}

	rows, err := s.Rows(fra, 0, 1000)
	if err != nil {
		return err
	}
	if uint64(len(rows)) != through {
		return fmt.Errorf("%d rows at seq %d", len(rows), through)
	}

	entries, err := s.Scan(store.Key{}, store.Key{}, 1000)
	if err != nil {
		return err
	}
	if want := min(through, keyCount); uint64(len(entries)) != want {
		return fmt.Errorf("%d entries at seq %d, want %d", len(entries), through, want)
	}
	for _, e := range entries {
		if isLatest := e.Seq <= through && through < e.Seq+keyCount; !isLatest {
			return fmt.Errorf("%v holds write %d at seq %d", e.Key, e.Seq, through)
		}
		if !bytes.Equal(e.Value, numbered(e.Seq).Value) {
			return fmt.Errorf("%v does not have the value of write %d", e.Key, e.Seq)
		}
	}

	newest, err := s.Newest()
	if err != nil {
		return err
	}
	if newest.Wall != clock.Time(through) {
		return fmt.Errorf("newest timestamp is %v at seq %d", newest, through)
	}
	return nil
}

// keyCount is the number of keys that the writes of fra cycle through.
const keyCount = 7

var fra = store.Origin{Node: "fra", Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}}}

func row(seq uint64) store.Row {
	return store.Row{
		Seq:       seq,
		Key:       store.Key{Namespace: "ns", Name: fmt.Sprint(seq % keyCount)},
		Timestamp: clock.Timestamp{Wall: clock.Time(seq)},
	}
}

// numbered returns write number seq of the origin fra. A hundred of these fill more than one
// sstable. They are not larger because Pebble takes quadratic time to search a torn record for a
// flipped bit.
func numbered(seq uint64) *store.Entry {
	r := row(seq)
	value := make([]byte, 4<<10)
	rng := rand.NewPCG(seq, 0)
	for i := range value {
		value[i] = byte(rng.Uint64())
	}
	return &store.Entry{Key: r.Key, Value: value, Version: store.Version{Timestamp: r.Timestamp, Origin: fra}, Seq: seq}
}
