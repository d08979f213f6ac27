package calibrate

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"hearsay/node/wan"
	"hearsay/sim"
)

// measureDisk repeatedly appends to a temporary file and syncs it, as a node does, until ctx ends.
// It returns the distribution of the sync times, or nil if the file cannot be written.
func measureDisk(ctx context.Context) (t sim.Distribution) {
	f, err := os.CreateTemp("", "hearsay-disk-")
	if err != nil {
		return nil
	}
	defer os.Remove(f.Name())
	defer f.Close()
	var took []time.Duration
	for len(took) == 0 || ctx.Err() == nil {
		<-time.After(diskGap)
		start := time.Now()
		_, err := f.Write(make([]byte, 500))
		if errors.Join(err, f.Sync()) != nil {
			return nil
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	for permille := 0; permille <= 1000; permille++ {
		if permille%10 == 0 || permille > 990 { // the tail needs more detail
			t = append(t, sim.Quantile{Below: uint64(permille * 65536 / 1000), Value: int64(took[permille*(len(took)-1)/1000])})
		}
	}
	return t
}

// diskGap is the pause between two syncs of measureDisk.
const diskGap = 10 * time.Millisecond

// loopback is the delay between two real nodes of the same region, which talk over localhost.
const loopback = 50 * time.Microsecond

// emulatedNetwork returns a copy of n with the jitter that real nodes add through package wan.
func emulatedNetwork(n *sim.Network) *sim.Network {
	emulated := &sim.Network{Rate: n.Rate, Queue: n.Queue}
	for from, paths := range n.Paths {
		var all []sim.Path
		for to, p := range paths {
			if from == to {
				all = append(all, sim.Path{Least: loopback, Jitter: sim.Distribution{{}}})
				continue
			}
			p.Jitter = nil
			for _, millionths := range []uint64{0, 500_000, 950_000, 990_000, 1_000_000} {
				p.Jitter = append(p.Jitter, sim.Quantile{Below: millionths * 65536 / 1_000_000, Value: int64(wan.Jitter(millionths) * 1000 / max(p.Least, 1))})
			}
			all = append(all, p)
		}
		emulated.Paths = append(emulated.Paths, all)
	}
	return emulated
}
