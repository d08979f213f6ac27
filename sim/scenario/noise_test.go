package scenario_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim/scenario"
)

// twoSites has two nodes that are exactly 100 ms apart.
const twoSites = `scenario: v1
name: two-sites
time: {warmup: 2s, run: 4s, formed: true}
topology: {regions: [fra, nyc]}
network: {matrix_rtt_ms: {fra-nyc: 200}}
`

// Each of these assertions holds for the system that the file describes, and noise breaks it in
// some seed.
func TestNoiseIsOffUnlessAskedFor(t *testing.T) {
	for name, text := range map[string]string{
		"reads do not pause": `workload: {arrival: {rate: 50/s}, mix: {get: 100%}}
assert: [{expect: latency, quantile: 100%, le: 0s}]`,
		"a write waits for at most one other sync": `workload: {mix: {put: 100%}}
assert: [{expect: latency, quantile: 100%, ge: 490us, le: 1100us}]`,
		"clocks are exact": `workload: {arrival: {rate: 50/s}, keys: {count: 2}, mix: {put: 100%}}
assert: [{always: no_lww_inversion}]`,
		"a crash does not wait for a write": `workload: {mix: {get: 100%}}
faults: [{at: 1s, for: 3s, do: proc.crash, on: nyc}]
assert: [{expect: availability, on: nyc, after: 1s, le: 0%}]`,
	} {
		t.Run(name, func(t *testing.T) {
			if failed := failedVerdicts(t, twoSites+text); failed != nil {
				t.Errorf("without noise, assertions fail with %q, want them to hold", failed)
			}
			if failedVerdicts(t, twoSites+"noise: true\n"+text) == nil {
				t.Error("the assertion holds with noise too, want it to fail in some seed")
			}
		})
	}
}

// failedVerdicts runs ten seeds, and returns the messages of the assertions that did not hold.
func failedVerdicts(t *testing.T, text string) (messages []string) {
	t.Helper()
	f := parse(t, text)
	for seed := range uint64(10) {
		r := runCase(t, mustCase(t, f, nil, seed))
		if r.Result.Violation != nil {
			t.Fatal(r.Result.Violation)
		}
		for _, v := range r.Verdicts {
			if !v.Holds {
				messages = append(messages, v.Message)
			}
		}
	}
	return messages
}

func TestDiskLatency(t *testing.T) {
	mustHold(t, twoSites+`machines: {disk_latency: 8ms}
workload: {arrival: {rate: 5/s}, mix: {put: 100%}}
assert: [{expect: latency, quantile: 50%, ge: 7900us, le: 8100us}]`)
}

func TestClockError(t *testing.T) {
	const cluster = "scenario: v1\nname: clocks\ntime: {run: 2s}\ntopology: {regions: [{id: fra, nodes: 6}, {id: nyc, nodes: 6}]}\n"
	for text, limit := range map[string]time.Duration{
		"store: {max_skew: 2s}":                                0,
		"noise: TRUE\nmachines: {clock_error: 0s}":             0,
		"store: {max_skew: 2s}\nmachines: {clock_error: 10ms}": 10 * time.Millisecond,
		"machines: {clock_error: 125ms}":                       125 * time.Millisecond,
	} {
		r := mustHold(t, cluster+text+"\nassert: [{always: contract}, {always: hlc_bounded}, {always: availability}]")
		first := r.Samples[0].ClockErrors
		last := r.Samples[len(r.Samples)-1].ClockErrors
		if worst := max(slices.Max(last), -slices.Min(last)); worst < limit/2 || worst > limit {
			t.Errorf("%s: the largest error is %v, want %v to %v", text, worst, limit/2, limit)
		}
		if !slices.Equal(first, last) {
			t.Errorf("%s: the errors go from %v to %v, want constant ones", text, first, last)
		}
	}
}

// The default of store.max_skew is 500 ms.
func TestClockErrorIsAtMostHalfTheSkew(t *testing.T) {
	_, err := scenario.Parse([]byte(small + "machines: {clock_error: 126ms}"))
	if err == nil || !strings.Contains(err.Error(), "clock.step") {
		t.Errorf("clocks beyond the maximum skew give the error %v, want the advice to use clock.step", err)
	}
}

func TestJitterIsWhatTheFileSays(t *testing.T) {
	const ms = time.Millisecond
	draws := [4]uint64{0, 1 << 63, 7 << 61, math.MaxUint64} // the quantiles 0, 50 %, 87.5 % and 100 %
	for network, want := range map[string][4]time.Duration{
		"geo: {floor: 200ms}":                                        {200 * ms, 200 * ms, 200 * ms, 200 * ms},
		"geo: {floor: 200ms}, jitter: {sigma: 0}":                    {200 * ms, 200 * ms, 200 * ms, 200 * ms},
		"geo: {floor: 200ms}, jitter: {median: 5%}":                  {210 * ms, 210 * ms, 210 * ms, 210 * ms},
		"geo: {floor: 200ms}, jitter: {tail: {p: 25%, up_to: 300%}}": {200 * ms, 200 * ms, 500 * ms, 800 * ms},
		"matrix_rtt_ms: {a-b: [200, 200, 200]}":                      {100 * ms, 100 * ms, 100 * ms, 100 * ms},
	} {
		paths := firstCase(t, small+"network: {"+network+"}").Config.Network.Paths[0]
		for i, random := range draws {
			if got := paths[0].Delay(random); got != 200*time.Microsecond {
				t.Errorf("%s: delay %d is %v within a region, want 200µs", network, i, got)
			}
			if got := paths[1].Delay(random).Round(ms); got != want[i] {
				t.Errorf("%s: delay %d is %v between two regions, want %v", network, i, got, want[i])
			}
		}
	}
}
