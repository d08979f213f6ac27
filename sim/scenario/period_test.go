package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

const outage = far + `time: {formed: true, run: 10s}
faults: [{at: 4s, for: 2s, do: proc.crash, on: b}]
workload: {arrival: {rate: 200/s}}
`

// A period has the value that the same assertion has with after and within.
func TestPeriodsEqualScopes(t *testing.T) {
	for _, metric := range []string{"availability, on: b", "stale_reads", "propagation", "bytes_per_second", "event.write_accepted"} {
		r := run(t, outage+"assert: [{measure: "+metric+", after: 1s, every: 4s}, {measure: "+metric+", after: 5s, within: 4s}]")
		periods := r.Verdicts[0].Measurements
		want := measured(r, 1)
		if len(periods) != 3 || periods[2].Period != (scenario.Period{From: 9, To: 10}) {
			t.Fatalf("%s has the periods %+v, want three of which the last is shorter", metric, periods)
		}
		got := periods[1]
		if got.Of == 0 {
			t.Errorf("%s has no samples from %v", metric, got.Period)
		}
		if got.Value != want.Value || got.Of != want.Of {
			t.Errorf("%s from %v is %+v, want %+v", metric, got.Period, got, want)
		}
	}
}

func TestExpectationNamesItsFirstBadPeriod(t *testing.T) {
	r := run(t, outage+"assert: [{expect: availability, by: region, every: 1s, ge: 99%}]")
	if v := r.Verdicts[0]; !v.Fails() || !strings.HasPrefix(v.Message, "a in 10 periods; b from 4s to 5s: 0.00 %") {
		t.Errorf("want a failure in b from 4s on: %s", r.Summary())
	}
}

func TestInvalidPeriods(t *testing.T) {
	for assertion, want := range map[string]string{
		"measure: availability, every: 100ms":            "",
		"measure: availability, every: 99ms":             "want at least 100ms",
		"measure: availability, every: 10ms, within: 1s": "",
		"measure: availability, every: 1s, after: 10s":   "the run is over",
		"measure: converged, every: 1s":                  "every",
		"always: causal, every: 1s":                      "every",
	} {
		_, err := scenario.Parse([]byte(outage + "assert: [{" + assertion + "}]"))
		switch {
		case want == "" && err != nil:
			t.Errorf("%s: %v", assertion, err)
		case want != "" && (err == nil || !strings.Contains(err.Error(), want)):
			t.Errorf("%s: the error is %v, want %q", assertion, err, want)
		}
	}
}

func TestSeriesAreLimited(t *testing.T) {
	for nodes, fits := range map[string]bool{"25": true, "26": false} {
		text := "scenario: v1\nname: x\ntopology: {generate: {nodes: " + nodes + "}}\nassert: [{measure: latency, by: node, every: 1s}]"
		if _, err := scenario.Parse([]byte(text)); (err == nil) != fits {
			t.Errorf("a series for each of %s nodes gives the error %v, want it accepted: %t", nodes, err, fits)
		}
	}
}

func TestUnitsOfVariables(t *testing.T) {
	c := firstCase(t, pair+`vary: {rtt: [10], outage: [1], size: [100], keys: [5]}
network: {matrix_rtt_ms: {a-b: "${rtt}"}}
faults: [{at: 1s, for: "${outage}s", do: proc.crash, on: b}]
workload: {values: {bytes: "${size}"}, keys: {count: "${keys}"}}`)
	for name, want := range map[string]string{"rtt": "ms", "outage": "s", "size": "bytes", "keys": ""} {
		if c.Units[name] != want {
			t.Errorf("%s has the unit %q, want %q", name, c.Units[name], want)
		}
	}
}
