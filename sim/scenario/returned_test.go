package scenario_test

import (
	"fmt"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
)

// The simulator's checks judge each returned write. These runs make sure that they have many to
// judge, and that the results of a scenario count none of them as lost.
func TestNodeRemovedForItsClockBringsItsWritesBack(t *testing.T) {
	const (
		two   = `[{id: a, at: [50, 8]}, {id: b, at: [40, -74]}]`
		five  = `[{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]`
		ahead = `{at: 4s, for: 6s, do: clock.step, on: b, by: 1h}`
		cut   = `{at: 1s, for: 28s, do: net.isolate, on: b}`
	)
	seeds := uint64(1)
	if testenv.Long() {
		seeds = 20
	}
	for _, tt := range []struct {
		name, regions, faults, store, run string
		checksExpiration                  bool
	}{
		{name: "one of two clocks is ahead", regions: two, faults: ahead, run: "25s", checksExpiration: true},
		{
			name: "the clock jumps twice, in a partition", regions: two, run: "45s", checksExpiration: true,
			faults: cut + `, {at: 9s, for: 15s, do: clock.step, on: b, by: 2m}, {at: 16s, for: 8s, do: clock.step, on: b, by: 3m}`,
		},
		{
			name: "the clock is corrected while the node is down", regions: two, run: "25s",
			faults: ahead + `, {at: 9s, for: 2s, do: proc.crash, on: b}`,
		},
		{
			name: "the clock goes wrong again before the merge", regions: two, run: "45s",
			faults: ahead + `, {at: 13s, for: 8s, do: disk.full, on: b}, {at: 20s, for: 9s, do: clock.step, on: b, by: 2h}`,
		},
		{
			name: "a region is removed as a whole", regions: five, run: "55s", checksExpiration: true,
			faults: cut + `, {at: 22s, for: 5s, do: clock.step, on: b, by: 1h}`,
		},
		{
			name: "the clock is wrong for longer than tombstones are kept", regions: two, run: "55s", checksExpiration: true,
			faults: `{at: 4s, for: 36s, do: clock.step, on: b, by: 1h}`, store: "gc_min_age: 15s, gc_step: 1s",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := parse(t, fmt.Sprintf(`scenario: v1
name: returned-writes
time: {run: %s}
topology: {regions: %s}
store: {%s}
workload:
  - {sessions: 10, arrival: {rate: 20/s}, keys: {count: 150}, mix: {get: 30%%, put: 50%%, delete: 20%%}, write: local}
  - {sessions: 10, arrival: {rate: 5/s}, keys: {count: 300}, mix: {put: 100%%}, values: {ttl: 60s}, write: local}
faults: [%s]
assert: [{always: contract}, {always: convergence}, {always: no_lost_acked_write}, {always: no_thin_air_reads}]`,
				tt.run, tt.regions, tt.store, tt.faults))
			var sum sim.Stats
			for seed := range seeds {
				r := runCase(t, mustCase(t, f, f.Variants[0], seed+1))
				for _, v := range r.Verdicts {
					if !v.Holds {
						t.Errorf("seed %d: %s: %s", seed+1, v.Assertion.Text, v.Message)
					}
				}
				sum.ReturnedWrites += r.Result.Stats.ReturnedWrites
				sum.ReturnedExpirations += r.Result.Stats.ReturnedExpirations
				sum.ReturnedOverInFlight += r.Result.Stats.ReturnedOverInFlight
			}
			t.Logf("%d writes were returned, %d with a checked expiration, and %d replaced a write in flight",
				sum.ReturnedWrites, sum.ReturnedExpirations, sum.ReturnedOverInFlight)
			if sum.ReturnedWrites < 10*seeds || (tt.checksExpiration && sum.ReturnedExpirations == 0) {
				t.Error("too few writes were checked")
			}
		})
	}
}
