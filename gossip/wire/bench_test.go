package wire_test

import (
	"testing"

	"hearsay/gossip"
	"hearsay/gossip/wire"
)

var benchmarks = []struct {
	name    string
	parts   int // how many parts the bytes are divided by
	message gossip.Message
}{
	{"batch of 1 entry", 1, batchOf(1)},
	{"batch of 100 entries", 100, batchOf(100)},
	{"status without a vector", 1, &gossip.Status{Hash: 1 << 63, Facts: facts()}},
	{"status of 10 dots", 10, &gossip.Status{Vector: vectorOf(10), Hash: 1 << 63, Facts: facts()}},
	{"status of 1000 dots", 1000, &gossip.Status{Vector: vectorOf(1000), Hash: 1 << 63, Facts: facts()}},
	{"closed timestamp", 1, samples()["status-closed"]},
	{"epoch of 10 members", 10, decided(10)},
	{"pull of 1 dot", 1, &gossip.Pull{From: vectorOf(1)}},
}

// BenchmarkAppend also reports the bytes of an entry or a dot on the wire. An entry has 256 bytes
// under a name of 16.
func BenchmarkAppend(b *testing.B) {
	for _, bm := range benchmarks {
		b.Run(bm.name, func(b *testing.B) {
			enc := wire.NewEncoder()
			var dst []byte
			b.ReportAllocs()
			for b.Loop() {
				var err error
				if dst, err = enc.Append(dst[:0], bm.message); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(len(dst)), "B/message")
			b.ReportMetric(float64(len(dst))/float64(bm.parts), "B/part")
		})
	}
}

func BenchmarkDecode(b *testing.B) {
	for _, bm := range benchmarks {
		b.Run(bm.name, func(b *testing.B) {
			frame := encode(b, bm.message)
			b.SetBytes(int64(len(frame)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := wire.Decode(frame); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
