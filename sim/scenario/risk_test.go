package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

func TestAssertionThatCouldNotFailSaysWhatWasMissing(t *testing.T) {
	const (
		put = "{at: 1s, who: Ann, do: put, key: k, node: a-1}, "
		cut = "faults: {at: 1s, for: 8s, do: net.isolate, on: b}\n"
	)
	script := func(steps string) string { return "script: {steps: [" + put + steps + "]}\n" }
	readBy := func(who string) string { return script("{after: 1s, who: " + who + ", do: get, key: k, node: a-1}") }
	for _, tt := range []struct{ clients, assertion, want string }{
		{"workload: {keys: {count: 1000000}}\n" + cut, "always: linearizable", "no read followed a write of its key"},
		{script("{after: 1s, who: Eve, do: get, key: typo}"), "expect: stale_reads, le: 0%", "check who, key"},
		{readBy("ann"), "always: read_your_writes", "no client read a key that it had written"},
		{readBy("Ann"), "always: monotonic_reads", "no client read a key twice"},
		{readBy("Ann"), "always: monotonic_writes", "no client wrote twice"},
		{readBy("Ann"), "expect: conflicts, le: 0%", "no key was written twice"},
		{"workload: {keys: {count: 300}}\n", "expect: stale_reads, le: 50%", "too few reads followed a write"},
		{"workload: {keys: {count: 300}}\n", "expect: staleness, quantile: 50%, le: 1s", "for this quantile"},
		{"", "expect: staleness, le: 10s", "well beyond the limit, with time.run"},
		{readBy("Eve"), "expect: staleness, le: 2s", "let a step read later"},
		{"workload: {keys: {count: 300}}\n", "expect: linearizable.violated, le: 50%", "too few requests followed a write"},
		{"", "always: bounded_staleness", "more than 1m after a write"},
		{"", "expect: bounded_staleness.violated, le: 0%", "more than 1m after a write"},
		{"store: {bound: 5s}\n" + cut, "always: bounded_staleness, within: 5s", "within, which selects a period"},
		{"", "expect: furthest_behind, le: 1m", "the length of the run"},
		{"faults: {at: 2s, for: 1s, do: proc.wipe, on: b}\n", "expect: recovery_point, le: 2s", "no write was as old as the limit"},
		{"vary: {n: [0]}\nworkload: [{name: x}, {name: y, sessions: '${n}'}]\n", "expect: availability, workload: y, ge: 99%", "no such operation"},
	} {
		r := run(t, small+"time: {run: 10s}\n"+tt.clients+"assert: {"+tt.assertion+"}")
		if r.Code() != scenario.Coverage || !strings.Contains(r.Unchecked(), tt.want) {
			t.Errorf("%s with %s has the code %d and the reason %q, want %q", tt.assertion, tt.clients, r.Code(), r.Unchecked(), tt.want)
		}
	}
}

// These are the honest twins of the scenarios that pass in vain.
func TestHonestScenariosStillPass(t *testing.T) {
	for name, text := range map[string]string{
		"a single writer": `workload:
  - {sessions: 1, weights: {a: 1}, keys: {count: 3}, mix: {put: 100%}, arrival: {rate: 2/s}}
  - {keys: {count: 3}, mix: {get: 100%}}
assert: [{always: monotonic_reads}, {always: no_lww_inversion}, {expect: conflicts, le: 0%}, {expect: staleness, le: 1s}]`,
		"a control without faults": `vary: {cut: [0s, 2s]}
faults: {at: 1s, for: "${cut}", do: net.isolate, on: b}
workload: {keys: {count: 10}, session: {bookmark: causal}}
assert: [{always: contract}, {always: causal}, {always: read_your_writes}, {expect: converged, le: 5s}]`,
		"a sweep from no writes": `vary: {mix: [none, some]}
script:
  steps:
    - {at: 1s, who: Ann, do: put, key: k, when: {mix: some}}
    - {at: 3s, who: Eve, do: get, key: k}
assert: [{always: contract}, {expect: stale_reads, le: 0%, when: {mix: some}}, {measure: stale_reads}]`,
		"a sweep from no requests": `vary: {n: [0, 10]}
workload: [{name: shop}, {name: batch, sessions: "${n}"}]
assert: [{expect: availability, workload: batch, ge: 99%, when: {n: 10}}, {expect: availability, ge: 99%}]`,
		"early periods that cannot exceed the limit": "workload: {keys: {count: 3}}\nassert: {expect: staleness, le: 5s, every: 1s}",
		"a node that must get the preloaded keys back": `workload: {keys: {count: 20, preload: true}, mix: {get: 100%}}
faults: {at: 1s, for: 1s, do: proc.wipe, on: a-2}
assert: {always: linearizable}`,
		"a lower limit": "workload: {keys: {count: 1}, arrival: {rate: 100/s}}\nassert: {expect: staleness, quantile: 100%, ge: 1ms, le: 1h}",
	} {
		t.Run(name, func(t *testing.T) {
			f := parse(t, small+"time: {run: 10s}\n"+text)
			for _, v := range f.Variants {
				wantCode(t, runCase(t, mustCase(t, f, v, 1)), scenario.Passed)
			}
		})
	}
}
