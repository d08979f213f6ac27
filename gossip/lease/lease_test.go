package lease_test

import (
	"testing"
	"time"
)

const seeds = 500

// runFaults runs a region with all faults.
func runFaults(seed uint64, sh shape, b breach) *net {
	w := newNet(seed, sh, 5*time.Millisecond)
	w.breach = b
	w.loss = 50
	w.lazy = 30
	// With rare writes, fewer losses are hidden by later writes.
	w.writes = []int{30, 100, 300, 1000}[seed/uint64(len(shapes))%4]
	if b == reportUnsynced {
		w.lazy = 400 // with rare syncs, more writes are at risk
	}
	for w.failure == "" && w.elapsed() < 15*time.Second {
		w.fault()
		w.step()
	}
	return w
}

func TestRegionReadsItsWrites(t *testing.T) {
	var acks, reads, fresh int
	for seed := range uint64(seeds) {
		sh := shapes[seed%uint64(len(shapes))]
		w := runFaults(seed, sh, "")
		acks += w.acks
		reads += w.reads
		fresh += w.fresh
		w.heal()
		took, ok := w.until(5*time.Second, func() bool { return allHold(w.nodes()) })
		if w.failure != "" {
			t.Fatalf("seed %d, %v: %s", seed, sh, w.failure)
		}
		if !ok {
			t.Fatalf("seed %d, %v: no leases for all nodes %v after all faults ended", seed, sh, took)
		}
	}
	t.Logf("%d writes acknowledged region, %d of %d reads answered region", acks, fresh, reads)
	if acks == 0 || fresh < reads/4 {
		t.Errorf("%d writes acknowledged region, %d of %d reads answered region: too few to mean anything", acks, fresh, reads)
	}
}

func TestOwnerDutiesAreNeeded(t *testing.T) {
	if testing.Short() {
		t.Skip("searches hundreds of seeds for each neglected duty")
	}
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
