package transport_test

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"io"
	"reflect"
	"runtime"
	"testing"

	"github.com/klauspost/compress/zstd"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/node/server/internal/transport"
)

func TestCompression(t *testing.T) {
	const size = 64 << 10
	zeros, random := logBatch(size), logBatch(size)
	rand.Read(random.Entries[0].Value)
	for _, tt := range []struct {
		name    string
		message gossip.Message
		region  string // of the receiver
		off     bool
		shrinks bool
	}{
		{name: "a batch", message: zeros, region: "there", shrinks: true},
		{name: "a chunk", message: chunk(size), region: "there", shrinks: true},
		{name: "random bytes", message: random, region: "there"},
		{name: "the same region", message: zeros, region: "here"},
		{name: "turned off", message: zeros, region: "there", off: true},
		{name: "too large for the receiver's limit", message: logBatch(2 << 20), region: "there"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a, b := pair(t, func(cfg *transport.Config) {
				loadChunks(cfg)
				cfg.NoCompression = tt.off
				if cfg.ID == "b" {
					cfg.Region = tt.region
				}
			})
			a.send("b", tt.message)
			got := b.awaitMessages(t, "a", 1)[0]
			if batch, ok := tt.message.(*gossip.LogBatch); ok && !reflect.DeepEqual(got.(*gossip.LogBatch).Entries, batch.Entries) {
				t.Error("the entries have changed")
			}
			if read := b.Stats().BytesIn.Load(); (read < size/2) != tt.shrinks {
				t.Errorf("the receiver has read %d bytes, want it to shrink: %v", read, tt.shrinks)
			}
		})
	}
}

func TestBadCompressedFrameClosesItsStream(t *testing.T) {
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	// A frame is compressed without its length.
	valid := encoder.EncodeAll(encode(t, logBatch(1000))[lengthBytes:], nil)
	damaged := encode(t, logBatch(1000))[lengthBytes:]
	damaged[100]++
	for name, body := range map[string][]byte{
		"not Zstandard":       []byte("nonsense"),
		"cut off":             valid[:len(valid)-3],
		"empty":               encoder.EncodeAll(nil, nil),
		"a wrong checksum":    encoder.EncodeAll(damaged, nil),
		"64 MiB":              encoder.EncodeAll(make([]byte, 64<<20), nil),
		"500 parts of 512KiB": bytes.Repeat(encoder.EncodeAll(make([]byte, 512<<10), nil), 500),
	} {
		t.Run(name, func(t *testing.T) {
			a := open(t, config("a"))
			bad, good := join(t, a, "x"), join(t, a, "y")
			defer bad.Close()
			defer good.Close()
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			if _, err := bad.Write(compressedFrame(body)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, bad); err != nil {
				t.Fatalf("wait for the close: %v", err)
			}
			runtime.ReadMemStats(&after)
			if used := after.TotalAlloc - before.TotalAlloc; used > 32<<20 {
				t.Errorf("the frame took %d bytes of memory, want at most 32 MiB", used)
			}
			if got := a.Stats().Malformed.Load(); got != 1 {
				t.Errorf("%d malformed, want 1", got)
			}
			if _, err := good.Write(compressedFrame(valid)); err != nil {
				t.Fatal(err)
			}
			a.awaitMessages(t, "y", 1)
		})
	}
}

func compressedFrame(body []byte) []byte {
	frame := append([]byte{wire.Version, wire.KindCompressed}, body...)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}
