package scenario_test

import (
	"fmt"
	"testing"
)

// A partition of 10 s has the same figures whatever the timestamps say: the slowest node is 10 s
// behind at its end, and the first writes take as long to arrive.
func TestMetricsGoByTheTrueTimeDuringALead(t *testing.T) {
	const text = `scenario: v1
name: lead
time: {run: 50s}
topology: {regions: [us-east, eu-west]}
workload: {sessions: 4, arrival: {rate: 40/s}, keys: {count: 200}, mix: {get: 50%%, put: 50%%}}
faults: [{at: 30s, for: 10s, do: net.isolate, on: eu-west}, %s]
assert:
  - {always: contract}
  - {expect: furthest_behind, quantile: 100%%, after: 20s, within: 10s, ge: 40ms, le: 1s}
  - {expect: furthest_behind, quantile: 100%%, after: 30s, within: 10s, ge: 9500ms, le: 11s}
  - {expect: propagation, quantile: 100%%, after: 20s, within: 9s, le: 100ms}
  - {expect: propagation, quantile: 100%%, after: 30s, within: 10s, ge: 9500ms, le: 12s}
  - {expect: staleness, quantile: 100%%, after: 30s, within: 10s, ge: 8s, le: 10100ms}
  - {expect: converged, le: 5s}`
	for name, fault := range map[string]string{
		"no clock is wrong":     "",
		"one clock was ahead":   "{at: 5s, for: 5s, do: clock.step, by: 40s, on: eu-west}",
		"one clock stays ahead": "{at: 5s, for: 45s, do: clock.step, by: 40s, on: eu-west}",
		"all clocks were ahead": "{at: 5s, for: 5s, do: clock.step, by: 24h, on: all}",
		"all clocks stay ahead": "{at: 5s, for: 45s, do: clock.step, by: 24h, on: all}",
	} {
		t.Run(name, func(t *testing.T) { mustHold(t, fmt.Sprintf(text, fault)) })
	}
}
