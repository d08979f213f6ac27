package validity

import (
	"math"
	"testing"

	"hearsay/node/testsupport/testenv"
)

// A lag that is anywhere between 1 and 3 s exceeds 2.5 s in a quarter of the seeds.
func TestDrawnLagMatchesTheory(t *testing.T) {
	testenv.LongOnly(t, "needs hundreds of seeds")
	const seeds = 400
	f := parse(t, pair+`network: {matrix_rtt_ms: {a-b: 2}}
time: {formed: true, run: 5s}
faults: [{do: net.delay, by: 1s..3s, only_replication: true}]
workload:
  - {arrival: 10/s, steps: [{do: put}, {after: 2500ms, node: other_region, do: get, outcome: {not_found: Early}}]}
  - {arrival: 10/s, steps: [{do: put}, {after: 3200ms, node: other_region, do: get, outcome: {not_found: Late}}]}`)
	var early, late float64
	for seed := range uint64(seeds) {
		r := runCase(t, mustCase(t, f, nil, seed+1))
		early += measured(r, 0).Value / seeds
		late += measured(r, 1).Value / seeds
	}
	t.Logf("%.1f %% of the jobs miss their row after 2.5 s, and %.1f %% after 3.2 s", 100*early, 100*late)
	if math.Abs(early-0.25) > 0.05 || late > 0 {
		t.Error("want 25 ± 5 % and none")
	}
}
