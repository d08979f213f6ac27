package store_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/store"
	"hearsay/store/memstore"
)

// The chunks are smaller or larger than the buffer of ReadLarge, and some straddle its end.
func TestReadLarge(t *testing.T) {
	const buffer = 128 << 10
	value := make([]byte, store.MaxChunk+200_001) // the last chunk is short for every chunk size
	for i := range value {
		value[i] = byte(i % 251) // a prime, so that the pattern does not repeat with the chunks
	}
	for _, chunkBytes := range []int{1000, store.ChunkBytes, buffer - 1, buffer, buffer + 1, 300_000, store.MaxChunk} {
		t.Run(fmt.Sprint(chunkBytes), func(t *testing.T) {
			m := &store.Manifest{Upload: store.Upload{Boot: 1, Number: 1}, Size: int64(len(value)), ChunkBytes: int64(chunkBytes)}
			for chunk := range slices.Chunk(value, chunkBytes) {
				m.Hashes = append(m.Hashes, sha256.Sum256(chunk))
			}
			if got, err := stageAndRead(m, value); err != nil || !bytes.Equal(got, value) {
				t.Errorf("read %d bytes and %v, want the value", len(got), err)
			}

			for _, offset := range []int{0, chunkBytes - 1, chunkBytes, buffer - 1, buffer, len(value) - 1} {
				damaged := slices.Clone(value)
				damaged[offset]++
				chunk := offset / chunkBytes
				got, err := stageAndRead(m, damaged)
				if want := fmt.Sprintf("chunk %d of %v is corrupt", chunk, m.Upload); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("damage at %d: got %v, want %q", offset, err, want)
				}
				if chunkEnd := min((chunk+1)*chunkBytes, len(value)); len(got) >= chunkEnd {
					t.Errorf("damage at %d: read %d bytes, which include the whole damaged chunk", offset, len(got))
				}
			}
		})
	}
}

func stageAndRead(m *store.Manifest, value []byte) (got []byte, err error) {
	s := memstore.New()
	if err := s.Stage(m.Upload, 0, value); err != nil {
		return nil, err
	}
	err = store.ReadLarge(s, m, func(piece []byte) error {
		got = append(got, piece...)
		return nil
	})
	return got, err
}
