package server

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"reflect"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/gossip"
	"hearsay/store"
	"hearsay/store/memstore"
)

// An upload that is superseded during a backup stays until the backup ends.
func TestDropsWaitWhileTheyArePaused(t *testing.T) {
	l, _ := watchedLargeValues(t)
	u := l.NewUpload()
	if err := l.Stage(u, 0, []byte("value")); err != nil {
		t.Fatal(err)
	}
	l.pauseDrops()
	l.drop([]store.Upload{u})
	l.close() // waits for pending drops
	if err := l.ReadStaged(u, 0, make([]byte, 5)); err != nil {
		t.Errorf("ReadStaged while drops are paused: %v", err)
	}
	l.resumeDrops()
	l.close()
	if err := l.ReadStaged(u, 0, make([]byte, 5)); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("ReadStaged afterwards: %v, want ErrNotFound", err)
	}
}

func TestSlowReaderGetsAValueThatIsDroppedMeanwhile(t *testing.T) {
	l, _ := watchedLargeValues(t)
	const size = 512 << 10 // ReadLarge needs several reads for this
	value := make([]byte, size)
	m := &store.Manifest{Upload: l.NewUpload(), Size: size, ChunkBytes: size, Hashes: []store.Hash{sha256.Sum256(value)}}
	if err := l.Stage(m.Upload, 0, value); err != nil {
		t.Fatal(err)
	}
	err := store.ReadLarge(l, m, func([]byte) error {
		l.drop([]store.Upload{m.Upload})
		l.close() // waits for pending drops
		return nil
	})
	if err != nil {
		t.Errorf("ReadLarge = %v", err)
	}
	l.close()
	if err := l.ReadStaged(m.Upload, 0, make([]byte, 5)); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("ReadStaged afterwards: %v, want ErrNotFound", err)
	}
}

func TestDropQueueIsBounded(t *testing.T) {
	l, disk := watchedLargeValues(t)
	core, log := observer.New(zap.WarnLevel)
	l.log = zap.New(core)
	excess := l.NewUpload()
	if err := l.Stage(excess, 0, []byte("value")); err != nil {
		t.Fatal(err)
	}
	l.pauseDrops()
	for _, step := range []struct {
		name     string
		uploads  []store.Upload
		warnings int // so far
	}{
		{"as many as fit", make([]store.Upload, maxDropQueue), 0},
		{"one too many", []store.Upload{excess}, 1},
		{"two too many", []store.Upload{l.NewUpload()}, 1},
	} {
		l.drop(step.uploads)
		l.close()
		if len(l.dropQueue) != maxDropQueue {
			t.Errorf("%s: %d uploads are queued, want %d", step.name, len(l.dropQueue), maxDropQueue)
		}
		if log.Len() != step.warnings {
			t.Errorf("%s: %d warnings, want %d", step.name, log.Len(), step.warnings)
		}
	}

	// The next start deletes what did not fit into the queue.
	if _, err := newLargeValues(disk, zap.NewNop(), newNodeNames()); err != nil {
		t.Fatal(err)
	}
	if err := disk.ReadStaged(excess, 0, make([]byte, 5)); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("ReadStaged after a restart: %v, want ErrNotFound", err)
	}
}

// A watchedStaging records which uploads a crash could damage.
type watchedStaging struct {
	store.Staging
	unsynced map[store.Upload]bool
	syncs    int
	syncErr  error
}

func (s *watchedStaging) Stage(u store.Upload, offset int64, data []byte) error {
	s.unsynced[u] = true
	return s.Staging.Stage(u, offset, data)
}

func (s *watchedStaging) SyncStaged(u store.Upload) error {
	if s.syncErr != nil {
		return s.syncErr
	}
	s.syncs++
	delete(s.unsynced, u)
	return s.Staging.SyncStaged(u)
}

func watchedLargeValues(t *testing.T) (*largeValues, *watchedStaging) {
	t.Helper()
	disk := &watchedStaging{Staging: memstore.New(), unsynced: map[store.Upload]bool{}}
	l, err := newLargeValues(disk, zap.NewNop(), newNodeNames())
	if err != nil {
		t.Fatal(err)
	}
	return l, disk
}

// requestChunk makes l expect chunk i of u, and returns that chunk.
func requestChunk(l *largeValues, u store.Upload, i, size int) *gossip.Chunk {
	data := bytes.Repeat([]byte{byte(i + 1)}, size)
	piece := gossip.Piece{Upload: u, Offset: int64(i * size), Size: int64(size), Hash: sha256.Sum256(data)}
	l.expectFetched([]gossip.Envelope{{Message: &gossip.Fetch{Pieces: []gossip.Piece{piece}}}})
	return &gossip.Chunk{Piece: piece, Data: data}
}

func TestChunksAreReportedAfterTheirSync(t *testing.T) {
	l, disk := watchedLargeValues(t)
	u, v := l.NewUpload(), l.NewUpload()
	chunks := []*gossip.Chunk{requestChunk(l, u, 0, 10), requestChunk(l, v, 0, 10), requestChunk(l, u, 1, 10)}
	var want []gossip.Message
	for _, c := range chunks {
		if got := l.receive("a", c); len(got) > 0 {
			t.Fatalf("reported %+v before the mark", got[0])
		}
		want = append(want, &gossip.Chunk{Piece: c.Piece})
	}

	mark := &gossip.Mark{Serial: 1, Bulk: true}
	if got := l.receive("b", mark); len(got) != 1 {
		t.Errorf("the mark of another peer yields %d messages, want only itself", len(got))
	}
	if got := l.receive("a", mark); !reflect.DeepEqual(got, append(want, mark)) {
		t.Errorf("reported %v, want the chunks without their data, and then the mark", got)
	}
	if len(disk.unsynced) > 0 || disk.syncs != 2 {
		t.Errorf("%d syncs left %v unsynced, want one sync for each upload", disk.syncs, disk.unsynced)
	}
	for i, c := range chunks {
		if !bytes.Equal(l.readChunk(c).Data, c.Data) {
			t.Errorf("chunk %d is not stored", i)
		}
	}
}

func TestChunksAreNotReportedIfTheirSyncFails(t *testing.T) {
	l, disk := watchedLargeValues(t)
	disk.syncErr = errors.New("I/O error")
	l.receive("a", requestChunk(l, l.NewUpload(), 0, 10))
	mark := &gossip.Mark{Serial: 1, Bulk: true}
	if got := l.receive("a", mark); len(got) != 1 || got[0] != mark {
		t.Errorf("reported %v, want only the mark", got)
	}
}

// A peer that sends no marks cannot fill the memory.
func TestChunkGroupsAreBounded(t *testing.T) {
	for _, tt := range []struct {
		name        string
		size, limit int
	}{
		{name: "by bytes", size: store.ChunkBytes, limit: maxGroupBytes / store.ChunkBytes},
		{name: "by number", size: 1, limit: gossip.MaxPieces},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, disk := watchedLargeValues(t)
			u := l.NewUpload()
			for i := range 2 * tt.limit {
				want := 0
				if (i+1)%tt.limit == 0 {
					want = tt.limit
				}
				if got := l.receive("a", requestChunk(l, u, i, tt.size)); len(got) != want {
					t.Fatalf("chunk %d yields %d messages, want %d", i, len(got), want)
				}
			}
			if disk.unsynced[u] || disk.syncs != 2 {
				t.Errorf("%d syncs left %v unsynced, want one sync for each full group", disk.syncs, disk.unsynced)
			}
			if len(l.groups) > 0 {
				t.Errorf("%d groups are waiting, want none", len(l.groups))
			}
		})
	}
}

func TestWaitingGroupsAreBounded(t *testing.T) {
	l, _ := watchedLargeValues(t)
	for i := range maxGroups + 1 {
		passed := l.receive(store.NodeID(rune('A'+i)), &gossip.Chunk{Missing: true})
		if waits := len(passed) == 0; waits != (i < maxGroups) {
			t.Errorf("the chunk of peer %d waits: %v, want only those of the first %d peers to wait", i, waits, maxGroups)
		}
	}
}
