package lease_test

import (
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
)

// seeds is the number of random runs in a test.
const seeds = 500

// runLength is the virtual time that a run with faults lasts.
const runLength = 15 * time.Second

// newFaultyNet returns a net that loses messages, and in which sites rarely sync the writes of
// others.
func newFaultyNet(seed uint64, sh shape, b breach) *net {
	w := newNet(seed, sh, 5*time.Millisecond)
	w.breach = b
	w.loseEvery = 50
	w.syncEvery = 30
	if b == reportUnsynced {
		w.syncEvery = 400 // with rare syncs, more writes are at risk
	}
	// With rare writes, fewer losses are hidden by later writes. The rate changes once all shapes
	// have had a turn.
	intervals := []int{30, 100, 300, 1000}
	w.writeEvery = intervals[int(seed)/len(shapes)%len(intervals)]
	return w
}

// runFaults runs a region with all faults.
func runFaults(seed uint64, sh shape, b breach) *net {
	w := newFaultyNet(seed, sh, b)
	for w.failure == "" && w.elapsed() < runLength {
		w.injectFaults()
		w.step()
	}
	return w
}

func TestRegionReadsItsWrites(t *testing.T) {
	var acks, reads, regionReads int
	for seed := range uint64(seeds) {
		sh := shapes[seed%uint64(len(shapes))]
		w := runFaults(seed, sh, "")
		acks += w.acks
		reads += w.reads
		regionReads += w.regionReads
		w.heal()
		took, ok := w.until(5*time.Second, func() bool { return haveLeases(w.nodes()) })
		if w.failure != "" {
			t.Fatalf("seed %d, %v: %s", seed, sh, w.failure)
		}
		if !ok {
			t.Fatalf("seed %d, %v: no leases for all nodes %v after all faults ended", seed, sh, took)
		}
	}
	t.Logf("%d writes acknowledged region, %d of %d reads answered region", acks, regionReads, reads)
	if acks == 0 {
		t.Error("no write was acknowledged at level region")
	}
	if regionReads < reads/4 {
		t.Errorf("%d of %d reads were served with a lease, want at least a quarter", regionReads, reads)
	}
}

func TestOwnerDutiesAreNeeded(t *testing.T) {
	testenv.LongOnly(t, "searches hundreds of seeds for each neglected duty")
	for _, b := range []breach{reportUnsynced, readViewFirst, readViewLate, forgetHardState, forgetHolders} {
		t.Run(string(b), func(t *testing.T) {
			for seed := range uint64(seeds) {
				sh := shapes[seed%uint64(len(shapes))]
				if w := runFaults(seed, sh, b); w.failure != "" {
					t.Logf("seed %d, %v: %s", seed, sh, w.failure)
					return
				}
			}
			t.Error("no seed detects the neglected duty")
		})
	}
}
