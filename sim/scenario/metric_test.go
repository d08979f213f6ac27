package scenario_test

import (
	"slices"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// run runs the first variant of a scenario with its first seed.
func run(t *testing.T, text string) *scenario.Run {
	t.Helper()
	r, err := firstCase(t, text).Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The write of an increment follows its read immediately. So a slow rate in one region loses almost
// nothing, however many sessions share it.
func TestSlowCounterLosesLittle(t *testing.T) {
	for _, workload := range []string{
		"sessions: 6, arrival: {rate: 5/s}", "sessions: 60, arrival: {rate: 5/s}", "sessions: 6, arrival: {model: closed, think: exp(1s)}",
	} {
		r := run(t, `scenario: v1
name: x
time: {run: 45s}
topology: {regions: [{id: us, at: [39, -77], nodes: 3}]}
workload: {keys: {count: 10}, counter: true, `+workload+"}\n")
		if lost := r.Metric("lost_increments", 0); lost.Value > 0.02 || lost.Of < 150 {
			t.Errorf("%s: %.1f %% of %d increments are lost, want at most 2 %% of at least 150", workload, 100*lost.Value, lost.Of)
		}
	}
}

func TestTrafficExcludesWarmup(t *testing.T) {
	short := run(t, small+"time: {warmup: 5s, run: 5s}\n")
	long := run(t, small+"time: {warmup: 60s, run: 5s}\n")
	for _, metric := range []string{"messages_per_write", "bytes_per_write", "messages_per_second"} {
		if a, b := short.Metric(metric, 0).Value, long.Metric(metric, 0).Value; a == 0 || b < 0.9*a || b > 1.1*a {
			t.Errorf("%s is %v after a short warmup and %v after a long one, want the same within 10 %%", metric, a, b)
		}
	}
}

func TestSessionsArePlacedEvenly(t *testing.T) {
	for workload, want := range map[string][]int{ // sessions at a-1, a-2 and b-1
		"sessions: 8, place: evenly":         {2, 2, 4},
		"sessions: 9, place: by-node":        {3, 3, 3},
		"sessions: 8, weights: {a: 3, b: 1}": {3, 3, 2},
		"sessions: 5, weights: {b: 1}":       {0, 0, 5},
	} {
		f := parse(t, small+"workload: {"+workload+"}\n")
		for seed := range uint64(10) {
			c, err := f.Case(nil, seed)
			if err != nil {
				t.Fatal(err)
			}
			got := make([]int, len(want))
			for _, client := range c.Config.Clients() {
				first, _ := client.Next(0, false)
				got[first.Machine]++
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, seed %d: the nodes have %v sessions, want %v", workload, seed, got, want)
			}
		}
	}
}

func TestUnformedClusterIsReported(t *testing.T) {
	for warmup, want := range map[string]bool{"1s": true, "40s": false} {
		r := run(t, `scenario: v1
name: x
time: {warmup: `+warmup+`, run: 8s}
topology: {generate: {regions: 5, nodes: 10}}
network: {transport: datagram, loss: {model: iid, p: 25%}}
workload: {sessions: 10, arrival: {rate: 10/s}, mix: {put: 100%}, write: local}
`)
		if got := r.Summary(); strings.Contains(got, "raise time.warmup") != want {
			t.Errorf("warmup: %s: the summary advises a longer warmup: %v, want %v\n%s", warmup, !want, want, got)
		}
	}
	if r := run(t, small+"time: {run: 3s}\nfaults: [{at: 1s, do: member.join, on: a-2}]\n"); r.Notes != nil {
		t.Errorf("a node that is meant to join later causes the notes %q, want none", r.Notes)
	}
}

// On a network that keeps losing messages, the nodes never all have their leases at once.
func TestLossyNetworkConverges(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates 100 nodes")
	}
	r := run(t, `scenario: v1
name: x
time: {warmup: 10s, run: 2s, settle: 30s}
topology: {generate: {regions: 10, nodes: 100, per_region: uniform}}
network: {loss: {model: iid, p: 5%}}
assert: [{always: contract}]
`)
	if r.Code() != scenario.Passed {
		t.Error(r.Summary())
	}
}

// The tail of a distribution is cut off where its values would overflow.
func TestWidestDistributions(t *testing.T) {
	c := firstCase(t, small+`workload: {values: {ttl: "lognormal(24h, 5)"}, sessions: 100000, arrival: {rate: 0.001/s}}`)
	w := c.Config.Workloads[0]
	for u := range uint64(1 << 16) {
		if ttl, interval := w.TTL.Sample(u<<48), w.Interval.Sample(u<<48); ttl < 0 || interval < 0 {
			t.Fatalf("draw %d gives the TTL %d and the interval %d, want no negative value", u, ttl, interval)
		}
	}
}

// values returns the measurements of each assertion of r.
func values(r *scenario.Run) (all [][]float64) {
	for _, v := range r.Verdicts {
		var one []float64
		for _, m := range v.Measurements {
			one = append(one, m.Value)
		}
		all = append(all, one)
	}
	return all
}

func TestMetricsOfOneWorkload(t *testing.T) {
	r := run(t, small+`time: {warmup: 2s, run: 4s}
workload:
  - {name: settled, sessions: 4, arrival: {rate: 50/s}, keys: {count: 2}}
  - {name: roaming, sessions: 4, arrival: {rate: 200/s}, keys: {count: 2}, roam: {every: 20ms}}
assert:
  - {measure: read_your_writes.violated, by: workload}
  - {measure: read_your_writes.violated, workload: roaming}
  - {measure: read_your_writes.violated}
  - {always: read_your_writes, workload: settled}
`)
	v := values(r)
	settled, roaming := v[0][0], v[0][1]
	onlyRoaming := v[1][0]
	all := v[2][0]
	if settled != 0 || roaming != onlyRoaming || all <= 0 || all >= roaming || r.Code() != scenario.Passed {
		t.Errorf("want only roaming clients to miss their writes:\n%s", r.Summary())
	}
	if parts := r.Verdicts[0].Measurements; parts[0].Of+parts[1].Of != r.Verdicts[2].Measurements[0].Of {
		t.Errorf("the reads of the workloads do not add up:\n%s", r.Summary())
	}
}

func TestListOfQuantiles(t *testing.T) {
	r := run(t, small+`time: {warmup: 2s, run: 4s}
assert:
  - {measure: propagation, quantile: [10%, 100%]}
  - {measure: propagation, quantile: 10%}
  - {measure: propagation, quantile: 100%}
`)
	if v := values(r); !slices.Equal(v[0], []float64{v[1][0], v[2][0]}) || v[1][0] >= v[2][0] {
		t.Errorf("want the list to equal the single quantiles:\n%s", r.Summary())
	}
}

func TestTrafficOfAPeriod(t *testing.T) {
	r := run(t, small+`time: {warmup: 2s, run: 6s}
workload: {until: 2s, arrival: {rate: 200/s}, values: {bytes: 1kB}, mix: {put: 100%}}
assert:
  - {measure: bytes_per_second, within: 3s}
  - {measure: bytes_per_second, after: 3s}
  - {measure: bytes_per_second}
  - {measure: bytes_per_write, after: 3s}
  - {measure: messages_per_second, after: 1h}
`)
	const during, after, whole, perWriteAfter, beyondTheEnd = 0, 1, 2, 3, 4
	got := func(i int) scenario.Measurement { return r.Verdicts[i].Measurements[0] }
	if got(during).Value < 10*got(after).Value || got(after).Value == 0 || got(during).Of+got(after).Of != got(whole).Of {
		t.Errorf("want much traffic during the writes, little afterwards, and both to add up:\n%s", r.Summary())
	}
	if got(perWriteAfter).Of != 0 || got(beyondTheEnd).Of != 0 {
		t.Errorf("want no samples for a period without writes, and for one after the run:\n%s", r.Summary())
	}
}

// Regions can be named instead of located, and a cluster can be as small as one node.
func TestNamedRegions(t *testing.T) {
	const head = "scenario: v1\nname: x\ntime: {run: 3s}\n"
	for regions, want := range map[string][2]float64{ // the median time to reach every node, in seconds
		"us-east, eu-west":                     {0.034, 0.045}, // half of the measured round trip of 69.6 ms
		"frankfurt, syd":                       {0.090, 0.250},
		"eu-central, {id: b, at: [50.1, 8.7]}": {0.001, 0.015},
	} {
		r := run(t, head+"topology: {regions: ["+regions+"]}\nassert: [{measure: propagation, quantile: 50%}, {always: contract}]\n")
		if got := values(r)[0][0]; got < want[0] || got > want[1] || r.Code() != scenario.Passed {
			t.Errorf("%s: want a propagation of %v s:\n%s", regions, want, r.Summary())
		}
	}
	if r := run(t, head+"topology: {regions: [tokyo]}\nassert: [{always: linearizable}]\n"); r.Code() != scenario.Passed {
		t.Errorf("want one node to be linearizable:\n%s", r.Summary())
	}
}
