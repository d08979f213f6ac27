package scenario_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/sim/consistency"
)

// An isolated node acknowledges a write, and its neighbor is read ten seconds later.
func TestStalenessBesideAnIsolatedNode(t *testing.T) {
	r := mustHold(t, `
scenario: v1
name: isolated
time: {run: 30s}
topology: {regions: [{id: fra, nodes: 3}]}
faults: [{at: 1s, for: 25s, do: net.isolate, on: fra-1}]
script:
  steps:
    - {at: 5s, who: Ann, node: fra-1, do: put, key: price, value: new, model: local}
    - {at: 15s, who: Ben, node: fra-2, do: get, key: price}
    - {at: 15s, who: Cat, node: fra-2, do: get, key: price, model: bounded-staleness, max_staleness: 3s}
    - {at: 15s, who: Dan, node: fra-2, do: get, key: price, model: bounded-staleness, max_staleness: 3s, staleness_of: region}
assert: [{always: honest_staleness}]`)

	steps := map[uint64]consistency.Op{}
	for _, op := range r.History.Ops() {
		steps[op.Ordinal] = op
	}
	if plain := steps[1]; plain.Outcome != consistency.OK || plain.Staleness < 10*time.Second {
		t.Errorf("the plain read is %+v, want a staleness of at least 10s", plain)
	}
	if limited := steps[2]; limited.Outcome != consistency.Fail {
		t.Errorf("the read with a limit is %+v, want a failure", limited)
	}
	if narrow := steps[3]; narrow.Outcome != consistency.OK || !narrow.StalenessOfRegion || narrow.Staleness > 3*time.Second {
		t.Errorf("the read with staleness_of: region is %+v, want a region staleness of at most 3s", narrow)
	}
}

// Both figures hold when an isolated node takes writes, whether or not these survive.
func TestStalenessIsHonestAboutLocalWrites(t *testing.T) {
	for name, then := range map[string]string{
		"the node returns":         "",
		"the node loses its disk":  "{at: 12s, for: 1s, do: proc.wipe, on: fra-1}",
		"the node is forgotten":    "{at: 12s, do: member.forget, on: fra-1, by: fra-2}",
		"its disk is rolled back":  "{at: 3s, for: 10s, do: proc.restore, on: fra-1}",
		"a copy replaces its disk": "{at: 12s, for: 4s, do: proc.clone, on: fra-2}",
		"the node crashes":         "{at: 12s, for: 1s, do: proc.crash, on: fra-1}",
	} {
		t.Run(name, func(t *testing.T) {
			r := mustHold(t, `
scenario: v1
name: local-writes
time: {run: 40s}
topology: {regions: [{id: fra, nodes: 3}, {id: nyc, nodes: 2}]}
store: {profile: workers-kv, sync_interval: 200ms}
workload:
  - {write: local, keys: {count: 200}, mix: {get: 50%, put: 50%}}
  - {staleness_of: region, keys: {count: 200}, mix: {get: 100%}}
faults: [{at: 2s, for: 20s, do: net.isolate, on: fra-1}, `+then+`]
assert: [{always: honest_staleness}]`)
			for _, ofRegion := range []bool{false, true} {
				states := func(op consistency.Op) bool { return op.Staleness > 0 && op.StalenessOfRegion == ofRegion }
				if !slices.ContainsFunc(r.History.Ops(), states) {
					t.Errorf("no read with StalenessOfRegion = %v states a staleness", ofRegion)
				}
			}
		})
	}
}
