package validity

import (
	"testing"

	"hearsay/sim/scenario"
)

// A version of 200 kB takes 1.6 s to cross a link of 1 Mbit/s. It may first wait as long for the
// version in progress. With the round trips and the rounds of statuses, the slowest write behind a
// relay takes 3.8 to 4.0 s, depending on the seed.
func TestRewrittenLargeValueReachesEveryNode(t *testing.T) {
	const text = `scenario: v1
name: feed
time: {warmup: 8s, run: 40s}
network: {bandwidth: {inter_region: 1Mbit}}
workload: {from: 6s, sessions: 1, weights: {us-east: 1}, arrival: {model: closed, think: 250ms}, keys: {count: 1},
  mix: {put: 100%}, values: {bytes: 200kB}}
`
	const detour = "topology: {regions: [us-east, eu-west, {id: ap-northeast, nodes: 3}]}\n"
	for name, rest := range map[string]string{
		"behind a relay": `topology: {regions: [us-east, {id: eu-west, nodes: 3}]}
assert: [{expect: propagation, quantile: 100%, le: 4.2s}]`,
		"at the end of a detour": detour + `faults: [{for: 40s, do: net.cut, link: "us-east <-> ap-northeast"}]
assert: [{expect: propagation, quantile: 100%, le: 10s}]`,
		"around a link that only seems to work": detour + `faults: [{for: 40s, do: net.half_open, link: "us-east <-> ap-northeast"}]
assert: [{expect: propagation, quantile: 100%, le: 20s}]`,
		"around a link that is too slow": detour + `faults: [{for: 40s, do: net.bandwidth, rate: 64Kbit, link: "us-east -> ap-northeast"}]
assert: [{expect: propagation, quantile: 100%, le: 20s}]`,
	} {
		t.Run(name, func(t *testing.T) { wantCode(t, mustHold(t, text+rest), scenario.Passed) })
	}
}

// No node on the detour ever has the newest version, so the reader has to ask for the one that its
// peer has, without first waiting for its relay.
func TestRewrittenLargeValueKeepsAShortBound(t *testing.T) {
	mustHold(t, `scenario: v1
name: feed
time: {formed: true, warmup: 8s, run: 16s}
topology: {regions: [us-east, eu-west, {id: ap-northeast, nodes: 2}]}
store: {bound: 5s}
workload: {sessions: 1, weights: {us-east: 1}, arrival: {model: closed, think: 100ms}, keys: {count: 1}, mix: {put: 100%}, values: {bytes: 100kB}}
faults: [{at: 2s, for: 14s, do: net.bandwidth, rate: 512Kbit, link: "ap-northeast-1 <-> ap-northeast-2"}]
assert: [{always: contract}, {expect: propagation, quantile: 100%, le: 5s}]`)
}

// A message of 60 kB may take 15 s on a slow link, so the writer waits that long for a relay that
// has stalled.
func TestStalledRelayDoesNotHoldBackItsRegion(t *testing.T) {
	const text = `scenario: v1
name: stalled-relay
time: {run: 12s}
topology: {regions: [us-east, {id: ap-northeast, nodes: 2}]}
store: {bound: 4s}
workload: {sessions: 6, arrival: {model: closed, think: 300ms}, keys: {count: 20}, mix: {put: 100%}, values: {bytes: 60kB}}
assert: [{always: contract}]
`
	for _, node := range []string{"ap-northeast-1", "ap-northeast-2"} {
		run := mustHold(t, text+"faults: [{at: 2s, for: 10s, do: disk.stall, on: "+node+"}]")
		wantCode(t, run, scenario.Passed)
	}
}

// The other nodes of a region wait for its relay, although they know of the value before the relay
// has it.
func TestLargeValueCrossesOnce(t *testing.T) {
	mustHold(t, `scenario: v1
name: crosses-once
time: {warmup: 8s, run: 40s}
topology: {regions: [us-east, {id: eu-west, nodes: 3}]}
network: {bandwidth: {inter_region: 10Mbit}}
workload: {sessions: 1, weights: {us-east: 1}, arrival: {model: closed, think: 1s}, keys: {count: 10000},
  mix: {put: 100%}, values: {bytes: 200kB}}
assert: [{expect: wan_bytes_per_write, le: 210000}]`)
}
