package engine

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// uploads tracks the large values whose chunks a machine stores while its node is running. It is
// reset at each restart.
type uploads struct {
	boot, count uint64                // an upload's ID consists of a random number for this start, and a count of the uploads since then
	expected    map[gossip.Piece]bool // chunks that the node has requested from peers
}

func newUploads(boot uint64) uploads { return uploads{boot: boot, expected: map[gossip.Piece]bool{}} }

// next returns the ID for a new upload.
func (u *uploads) next() store.Upload {
	u.count++
	return store.Upload{Boot: u.boot, Number: u.count}
}

func (u *uploads) expect(pieces []gossip.Piece) {
	for _, p := range pieces {
		u.expected[p] = true
	}
}

// receive reports whether p was expected. After that, p is no longer expected.
func (u *uploads) receive(p gossip.Piece) bool {
	expected := u.expected[p]
	delete(u.expected, p)
	return expected
}

// drop stops expecting the chunks of an upload.
func (u *uploads) drop(upload store.Upload) {
	maps.DeleteFunc(u.expected, func(p gossip.Piece, _ bool) bool { return p.Upload == upload })
}

// stage writes a large value to the disk of m in chunks, as a server does, and returns the write
// with a manifest in place of the value. It returns other writes unchanged.
func (w *World) stage(m *machine, write node.Write) node.Write {
	inline, chunkBytes := w.cfg.valueLimits()
	if len(write.Value) <= inline {
		return write
	}
	up := &store.Manifest{Upload: m.uploads.next(), Size: int64(len(write.Value)), ChunkBytes: chunkBytes}
	for i := 0; int64(i)*chunkBytes < up.Size; i++ {
		offset, size := up.Chunk(i)
		up.Hashes = append(up.Hashes, sha256.Sum256(write.Value[offset:offset+size]))
	}
	if err := errors.Join(m.disk.Stage(up.Upload, 0, write.Value), m.disk.SyncStaged(up.Upload)); err != nil {
		w.violated("store", m, "stage a value: %v", err)
	}
	w.stats.LargeValues++
	write.Value, write.Manifest = nil, up
	return write
}

func (w *World) dropUploads(m *machine, drops ...store.Upload) {
	for _, u := range drops {
		if err := m.disk.Drop(u); err != nil {
			w.violated("store", m, "drop %v: %v", u, err)
		}
		m.uploads.drop(u)
	}
}

// loadChunk returns the message that m really sends for msg. A node's Chunk message only identifies
// the chunk, so the data is read from the disk here. For a Fetch, it records which chunks to
// expect.
func (w *World) loadChunk(m *machine, msg gossip.Message) gossip.Message {
	switch msg := msg.(type) {
	case *gossip.Fetch:
		m.uploads.expect(msg.Pieces)
	case *gossip.Chunk:
		if msg.IsProbe() {
			return msg
		}
		data := make([]byte, msg.Size)
		err := m.disk.ReadStaged(msg.Upload, msg.Offset, data)
		if err != nil || sha256.Sum256(data) != msg.Hash {
			return &gossip.Chunk{Piece: msg.Piece, Missing: true}
		}
		return &gossip.Chunk{Piece: msg.Piece, Data: data}
	}
	return msg
}

// stageChunk writes a received chunk to the disk of m, and reports whether the node must be told
// about it.
func (w *World) stageChunk(m *machine, c *gossip.Chunk) bool {
	if !m.uploads.receive(c.Piece) {
		return false
	}
	if !c.Missing && sha256.Sum256(c.Data) != c.Hash {
		w.violated(sim.UniqueWrites, m, "received a chunk of %v that differs from the one it requested", c.Upload)
		return false
	}
	if c.Missing {
		return true
	}
	if m.diskFaults.reportedFull {
		return false
	}
	if err := errors.Join(m.disk.Stage(c.Upload, c.Offset, c.Data), m.disk.SyncStaged(c.Upload)); err != nil {
		w.violated("store", m, "stage a chunk: %v", err)
	}
	w.stats.Chunks++
	return true
}

// Value implements sim.Machine.
func (m *machine) Value(e *store.Entry) ([]byte, error) {
	if e.Manifest == nil {
		return e.Value, nil
	}
	value := make([]byte, e.Manifest.Size)
	for i, want := range e.Manifest.Hashes {
		offset, size := e.Manifest.Chunk(i)
		chunk := value[offset : offset+size]
		if err := m.disk.ReadStaged(e.Manifest.Upload, offset, chunk); err != nil {
			return nil, fmt.Errorf("chunk %d of %d: %w", i, len(e.Manifest.Hashes), err)
		}
		if sha256.Sum256(chunk) != want {
			return nil, fmt.Errorf("chunk %d of %d is not what was written", i, len(e.Manifest.Hashes))
		}
	}
	return value, nil
}
