package validity

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
)

// batched returns the beginning of a scenario with three regions, whose batches leave every 15 s.
func batched(nodes int) string {
	return fmt.Sprintf(`scenario: v1
name: batched
topology: {regions: [{id: fra, nodes: %d}, {id: nyc, nodes: %[1]d}, {id: tyo, at: [35, 139], nodes: %[1]d}]}
store: {bound: 60s, propagation: batched}
time: {formed: true, warmup: 15s, run: 20s, settle: 60s}
`, nodes)
}

func TestNobodyWaitsForABatch(t *testing.T) {
	for nodes := 1; nodes <= 3; nodes++ {
		wantVerdicts(t, batched(nodes)+`workload:
  - {name: plain, sessions: 9, arrival: {rate: 10/s}, mix: {put: 100%}, write: region}
  - {name: everywhere, until: 8s, sessions: 3, arrival: {rate: 2/s}, mix: {put: 100%}, write: all}
  - {name: roaming, from: 10s, sessions: 3, arrival: {rate: 3/s}, mix: {put: 50%, get: 50%}, session: {bookmark: read-your-writes},
     roam: {every: 3s, to: other_region}}`, map[string][]string{
			"{expect: availability, ge: 100%}":                                  {"holds"},
			"{expect: latency, workload: plain, quantile: 100%, le: 20ms}":      {"holds"},
			"{expect: latency, workload: everywhere, quantile: 100%, le: 1.2s}": {"holds"},
			"{expect: latency, workload: roaming, quantile: 100%, le: 1.5s}":    {"holds"},
		})
	}
}

func TestBatchesLeaveOncePerInterval(t *testing.T) {
	const workload = "workload: {sessions: 9, arrival: {rate: 20/s}, keys: {count: 100000}, mix: {put: 100%}}"
	const interval = 15 * time.Second
	text := strings.Replace(batched(3), "run: 20s", "run: 30s", 1) + workload
	firstBatch := interval - firstCase(t, text).Config.Warmup%interval
	betweenBatches := fmt.Sprintf("after: %v, within: 10s", firstBatch+time.Second)
	wantVerdicts(t, text, map[string][]string{
		"{expect: propagation, quantile: 100%, ge: 14s, le: 16s}":          {"holds"},
		"{expect: wan_messages_per_second, " + betweenBatches + ", le: 1}": {"holds"},
		"{expect: alarm_time, le: 0%}":                                     {"holds"},
		"{expect: event.relay_timed_out, le: 0}":                           {"holds"},
	})
}

// Among more than 17 regions, statuses otherwise take several hops.
func TestBatchReachesManyRegionsInOneHop(t *testing.T) {
	var regions []string
	for i := range 20 {
		regions = append(regions, fmt.Sprintf("{id: r%d, at: [50, %[1]d]}", i))
	}
	wantVerdicts(t, `scenario: v1
name: many
store: {bound: 20s, propagation: batched}
time: {formed: true, warmup: 8s, run: 3s}
workload: {sessions: 20, arrival: {rate: 10/s}, keys: {count: 100000}, mix: {put: 100%}}
topology: {regions: [`+strings.Join(regions, ", ")+"]}", map[string][]string{
		"{expect: propagation, quantile: 100%, le: 6s}": {"holds"},
	})
}

func TestLastBatchLeavesBeforeItsRegionGoes(t *testing.T) {
	if since := firstCase(t, batched(1)).Config.Warmup % (15 * time.Second); since > 10*time.Second {
		t.Fatalf("the run begins %v after a batch, so the next one would deliver the writes anyway: choose another seed", since)
	}
	for _, fault := range []string{"do: proc.stop, for: 15s", "do: member.leave"} {
		wantVerdicts(t, batched(1)+`workload: {until: 2s, sessions: 1, weights: {tyo: 1}, arrival: {rate: 10/s}, mix: {put: 100%}}
faults: [{at: 2s, on: "region:tyo", `+fault+"}]", map[string][]string{
			"{expect: propagation, quantile: 100%, le: 4s}": {"holds"},
		})
	}
}

// A region loses what it has written since its last batch, and the seeds cover the whole interval.
func TestSeedsDifferInThePhaseOfBatches(t *testing.T) {
	f := parse(t, `scenario: v1
name: phase
topology: {regions: [fra, lon, ams]}
store: {bound: 16s, propagation: batched}
time: {formed: true, run: 10s}
workload: {weights: {fra: 1}, mix: {put: 100%}}
faults: [{at: 8s, for: 1s, do: proc.wipe, on: fra}]
assert: [{measure: recovery_point}]`)
	const interval = 4 * time.Second
	seen := map[int]bool{} // whole seconds
	for seed := range uint64(16) {
		r := runCase(t, mustCase(t, f, nil, seed))
		got := measured(r, 0).Value
		seen[int(got)] = true
		sinceBatch := (r.Case.Config.Faults[0].At % interval).Seconds()
		if off := math.Remainder(got-sinceBatch, interval.Seconds()); math.Abs(off) > 0.5 {
			t.Errorf("seed %d loses %.1f s of writes, want the %.1f s since the last batch", seed, got, sinceBatch)
		}
	}
	if len(seen) < 4 {
		t.Errorf("the recovery points are in the seconds %v, want all from 0 to 3", seen)
	}
}

func TestScriptKeepsThePhaseOfBatches(t *testing.T) {
	c := firstCase(t, batched(1)+"script: {steps: [{at: 1s, who: ann, do: get, key: k}]}")
	if got := c.Config.Warmup; got != 15*time.Second {
		t.Errorf("the warmup takes %v, want the file's 15s", got)
	}
}
