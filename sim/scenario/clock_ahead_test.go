package scenario_test

import (
	"fmt"
	"testing"

	"hearsay/node/testsupport/testenv"
)

// No peer can outvote the clock of b, which is ahead. Every write must survive, and b must keep its
// disk.
func TestNodeWhoseClockWasAheadKeepsItsWrites(t *testing.T) {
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
	}{
		{name: "one of two clocks is ahead", regions: two, faults: ahead, run: "25s"},
		{
			name: "the clock jumps twice, in a partition", regions: two, run: "45s",
			faults: cut + `, {at: 9s, for: 15s, do: clock.step, on: b, by: 2m}, {at: 16s, for: 8s, do: clock.step, on: b, by: 3m}`,
		},
		{
			name: "the clock is corrected while the node is down", regions: two, run: "25s",
			faults: ahead + `, {at: 9s, for: 2s, do: proc.crash, on: b}`,
		},
		{
			name: "the clock goes wrong again while the disk is full", regions: two, run: "45s",
			faults: ahead + `, {at: 13s, for: 8s, do: disk.full, on: b}, {at: 20s, for: 9s, do: clock.step, on: b, by: 2h}`,
		},
		{
			name: "a whole region is ahead", regions: five, run: "55s",
			faults: cut + `, {at: 22s, for: 5s, do: clock.step, on: b, by: 1h}`,
		},
		{
			name: "the clock is wrong for longer than tombstones are kept", regions: two, run: "55s",
			faults: `{at: 4s, for: 36s, do: clock.step, on: b, by: 1h}`, store: "gc_min_age: 15s, gc_step: 1s",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := parse(t, fmt.Sprintf(`scenario: v1
name: clock-ahead
time: {run: %s}
topology: {regions: %s}
store: {%s}
workload:
  - {sessions: 10, arrival: {rate: 20/s}, keys: {count: 150}, mix: {get: 30%%, put: 50%%, delete: 20%%}, write: local}
  - {sessions: 10, arrival: {rate: 5/s}, keys: {count: 300}, mix: {put: 100%%}, values: {ttl: 60s}, write: local}
faults: [%s]
assert: [{always: contract}, {always: convergence}, {always: no_lost_acked_write}, {always: no_thin_air_reads}]`,
				tt.run, tt.regions, tt.store, tt.faults))
			for seed := range seeds {
				r := runCase(t, mustCase(t, f, f.Variants[0], seed+1))
				for _, v := range r.Verdicts {
					if !v.Holds {
						t.Errorf("seed %d: %s: %s", seed+1, v.Assertion.Text, v.Message)
					}
				}
				if r.Result.Stats.DisksArchived > 0 {
					t.Errorf("seed %d: a node was removed", seed+1)
				}
			}
		})
	}
}
