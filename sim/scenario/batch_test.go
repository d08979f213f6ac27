package scenario_test

import (
	"fmt"
	"strings"
	"testing"
)

// batched returns the beginning of a scenario with three regions, whose batches leave 7 s after the warmup and then
// every 15 s.
func batched(nodes int) string {
	return fmt.Sprintf(`scenario: v1
name: batched
topology: {regions: [{id: fra, nodes: %d}, {id: nyc, nodes: %[1]d}, {id: tyo, at: [35, 139], nodes: %[1]d}]}
store: {bound: 60s, propagation: batched}
time: {formed: true, warmup: 8s, run: 20s, settle: 60s}
`, nodes)
}

func TestNobodyWaitsForABatch(t *testing.T) {
	for nodes := 1; nodes <= 3; nodes++ {
		wantVerdicts(t, batched(nodes)+`workload:
  - {name: plain, sessions: 9, arrival: {rate: 10/s}, mix: {put: 100%}, write: region}
  - {name: everywhere, until: 8s, sessions: 3, arrival: {rate: 2/s}, mix: {put: 100%}, write: all}
  - {name: roaming, from: 10s, sessions: 3, arrival: {rate: 3/s}, mix: {put: 50%, get: 50%}, session: {token: rw},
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
	wantVerdicts(t, batched(3)+workload, map[string][]string{
		"{expect: propagation, quantile: 100%, ge: 14s, le: 16s}":          {"holds"},
		"{expect: wan_messages_per_second, after: 8s, within: 10s, le: 1}": {"holds"},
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
	for _, fault := range []string{"do: proc.stop, for: 15s", "do: member.leave"} {
		wantVerdicts(t, batched(1)+`workload: {until: 2s, sessions: 1, weights: {tyo: 1}, arrival: {rate: 10/s}, mix: {put: 100%}}
faults: [{at: 2s, on: "region:tyo", `+fault+"}]", map[string][]string{
			"{expect: propagation, quantile: 100%, le: 4s}": {"holds"},
		})
	}
}
