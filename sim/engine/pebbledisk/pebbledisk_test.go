//go:build !js && !386

package pebbledisk_test

import (
	"flag"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/engine/pebbledisk"
	"hearsay/sim/invariant"
	"hearsay/store"
	"hearsay/store/storetest"
)

var seeds = flag.Int("seeds", 6, "how many seeds TestSameRun runs")

func TestContract(t *testing.T) {
	storetest.Run(t, func(*testing.T) (store.Store, func() store.Store) {
		d := pebbledisk.New()
		return d, func() store.Store {
			d.Crash()
			return d
		}
	})
}

// A run that syncs every step is identical on memstore and Pebble, so results on memstore also apply to real
// nodes.
func TestSameRun(t *testing.T) {
	for seed := range uint64(*seeds) {
		cfg := sim.Config{Seed: seed, Nodes: 3 + int(seed%4), For: 5 * time.Second, SyncInterval: sim.SyncAlways}
		inMemory := engine.Run(cfg, invariant.All())
		cfg.Disk = sim.PebbleDisk
		inPebble := engine.New(cfg, invariant.All(), sim.Hooks{NewPebble: pebbledisk.New}).Run()
		if inPebble.Violation != nil {
			t.Errorf("seed %d with Pebble: %v", seed, inPebble.Violation)
		}
		if d := inMemory.Compare(inPebble); d != nil {
			t.Errorf("seed %d: the run with Pebble differs: %v", seed, d)
		}
	}
}
