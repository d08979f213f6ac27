package scenario_test

import (
	"slices"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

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
	short, long := run(t, small+"time: {warmup: 5s, run: 5s}\n"), run(t, small+"time: {warmup: 60s, run: 5s}\n")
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
				got[client.Machine(0, 0)]++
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
	w := firstCase(t, small+"workload: {values: {ttl: \"lognormal(24h, 5)\"}, sessions: 100000, arrival: {rate: 0.001/s}}\n").Config.Workloads[0]
	for u := range uint64(1 << 16) {
		if ttl, interval := w.TTL.Sample(u<<48), w.Interval.Sample(u<<48); ttl < 0 || interval < 0 {
			t.Fatalf("draw %d gives the TTL %d and the interval %d, want no negative value", u, ttl, interval)
		}
	}
}
