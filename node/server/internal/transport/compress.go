package transport

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"

	"hearsay/gossip/wire"
)

// Frames to other regions are compressed one by one. Streams therefore keep no state, and several
// of them can share the result. A compressed frame has its length, the version,
// wire.KindCompressed, and the original frame without its length in the format of Zstandard (RFC
// 8878). The checksum is that of the original.

const (
	minCompressed = 512     // a smaller frame gains too little
	maxCompressed = 1 << 20 // limits the memory that one frame can make its receiver allocate
	// maxCoders is how many frames a process compresses at a time, and how many it decompresses.
	// Each coder keeps a few megabytes.
	maxCoders = 4

	lengthBytes = 4
	headBytes   = 2 // the version and the kind
	kindOffset  = 1 // in a frame without its length
)

var compressor = sync.OnceValue(func() *zstd.Encoder {
	return must(zstd.NewWriter(nil,
		zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithEncoderCRC(false),
		zstd.WithWindowSize(maxCompressed),
		zstd.WithEncoderConcurrency(maxCoders),
		zstd.WithAllLitEntropyCompression(true), // or a frame without repetitions, such as base64, would stay as it is
	))
})

var decompressor = sync.OnceValue(func() *zstd.Decoder {
	return must(zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxCompressed), zstd.WithDecoderConcurrency(maxCoders)))
})

func must[T any](coder T, err error) T {
	if err != nil {
		panic(err) // the options are constants
	}
	return coder
}

// compress returns frame in compressed form, or frame itself if that is no smaller.
func compress(frame []byte) []byte {
	if len(frame) < minCompressed || len(frame) > maxCompressed {
		return frame
	}
	head := append(make([]byte, lengthBytes, len(frame)), wire.Version, wire.KindCompressed)
	small := compressor().EncodeAll(frame[lengthBytes:], head)
	if len(small) >= len(frame) {
		return frame
	}
	binary.BigEndian.PutUint32(small, uint32(len(small)-lengthBytes))
	return small
}

// decompress reverses compress for a result of wire.Reader.Next, which lacks the length. Its error
// wraps wire.ErrMalformed.
func decompress(frame []byte) ([]byte, error) {
	if frame[kindOffset] != wire.KindCompressed {
		return frame, nil
	}
	original, err := decompressor().DecodeAll(frame[headBytes:], nil)
	if err != nil {
		return nil, fmt.Errorf("%w: decompress: %w", wire.ErrMalformed, err)
	}
	return original, nil
}
