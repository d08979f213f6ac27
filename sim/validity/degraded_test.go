package validity

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// The link from Cape Town to the relay in Tokyo carries less than the client writes. The relay's
// neighbor has a fast link, so it waits for 10 s, and then needs a few round trips of 0.4 s.
func TestDegradedLinkDoesNotHoldBackItsRegion(t *testing.T) {
	const text = `scenario: v1
name: degraded-link
time: {run: 45s}
topology: {regions: [af-south, {id: ap-northeast, nodes: 2}]}
workload: {sessions: 1, weights: {af-south: 1}, arrival: {model: closed, think: %s}, keys: {count: 100000},
  mix: {put: 100%%}, values: {bytes: %s}}
faults: [{at: 2s, for: 43s, link: "af-south -> ap-northeast-2", do: %s}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, ge: 5s, le: 15s}]`
	for _, tt := range []struct{ name, think, size, fault string }{
		{name: "a thin link", think: "100ms", size: "10kB", fault: "net.bandwidth, rate: 256Kbit"},
		{name: "a lossy link", think: "100ms", size: "10kB", fault: "net.loss, p: 30%"},
		{name: "a stream of large values", think: "500ms", size: "200kB", fault: "net.bandwidth, rate: 1Mbit"},
		{name: "one large value", think: "25s", size: "1MB", fault: "net.bandwidth, rate: 128Kbit"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			wantCode(t, mustHold(t, fmt.Sprintf(text, tt.think, tt.size, tt.fault)), scenario.Passed)
		})
	}
}

// If all nodes share the thin link, a try gains nothing. A backlog of three minutes has four of
// them, whether the values are small or large. Without the doubling of the waits it would have
// thirteen.
func TestTriesCostLittleOnASharedLink(t *testing.T) {
	const text = `scenario: v1
name: shared-link
time: {formed: true, warmup: 3s, run: 10s, settle: 600s}
topology: {regions: [fra, {id: nyc, nodes: 3}]}
network: {bandwidth: {inter_region: 400Kbit, queue: 1MiB}}
workload: {from: 1s, until: 7s, sessions: 1, weights: {fra: 1}, arrival: {model: closed, think: %s}, keys: {count: 100000},
  mix: {put: 100%%}, values: {bytes: %s}, write: local}
faults: [{for: 8s, do: net.cut, link: "fra <-> nyc"}]
assert: [{always: contract}, {expect: ideal_drain_time, ge: 150s}, {expect: drain_ratio, le: 1.2}]`
	for size, think := range map[string]string{"10kB": "6ms", "200kB": "130ms"} {
		t.Run(size, func(t *testing.T) { wantCode(t, mustHold(t, fmt.Sprintf(text, think, size)), scenario.Passed) })
	}
}

// Only two nodes take part in a try. If all six waiting nodes did, a write would cross 1.44 times.
func TestTriesCostNoMoreInALargeRegion(t *testing.T) {
	mustHold(t, `scenario: v1
name: large-region
time: {formed: true, warmup: 3s, run: 5s, settle: 300s}
topology: {regions: [{id: fra, nodes: 3}, {id: nyc, nodes: 7}]}
network: {bandwidth: {inter_region: 1Mbit}}
workload: {until: 4s, sessions: 6, weights: {fra: 1}, arrival: {rate: 25/s}, keys: {count: 100000},
  mix: {put: 100%}, values: {bytes: 50kB}, write: local}
assert: [{always: contract}, {expect: wan_bytes_ratio, le: 1.25}]`)
}

// Of five nodes only one has a fast link. It has its turn in the first try or in the second, which
// begins after 33 s. That also holds if the first try changes the fetcher.
func TestEveryNodeHasATurn(t *testing.T) {
	const text = `scenario: v1
name: one-fast-link
time: {run: 50s}
topology: {regions: [fra, {id: nyc, nodes: 5}]}
workload: {sessions: 1, weights: {fra: 1}, arrival: {model: closed, think: 250ms}, keys: {count: 100000},
  mix: {put: 100%%}, values: {bytes: 10kB}}
faults: [{at: 2s, for: 48s, link: "fra -> all_but(%s)", do: net.bandwidth, rate: 64Kbit}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, le: 36s}]`
	for _, fast := range []string{"nyc-1", "nyc-2", "nyc-3", "nyc-4", "nyc-5"} {
		t.Run(fast, func(t *testing.T) { wantCode(t, mustHold(t, fmt.Sprintf(text, fast)), scenario.Passed) })
	}
}

// The node behind the thin link also pauses for longer than its announcements last, and more often
// than its neighbors wait for it.
func TestFetcherThatHiccupsPostponesNoTry(t *testing.T) {
	mustHold(t, `scenario: v1
name: hiccups
time: {warmup: 8s, run: 50s, settle: 120s}
topology: {regions: [fra, {id: tokyo, nodes: 3}]}
workload: {sessions: 6, weights: {fra: 1}, arrival: {rate: 4/s}, keys: {count: 100000}, mix: {put: 100%}, values: {bytes: 6kB}}
faults:
  - {at: 2s, for: 48s, do: net.bandwidth, rate: 64Kbit, link: "fra -> tokyo-2"}
  - {at: 8s, for: 900ms, every: 9s, until: 48s, do: proc.pause, on: tokyo-2}
assert: [{always: contract}, {expect: propagation, quantile: 100%, ge: 5s, le: 20s}]`)
}

// A delay of 1 s begins on unlimited links. Writes catch up within a few round trips of 2 s, and
// then take the delay and half a round trip of 70 ms.
func TestAddedDelayIsNotTakenForAQueue(t *testing.T) {
	mustHold(t, `scenario: v1
name: added-delay
time: {warmup: 5s, run: 30s, formed: true}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
workload: {sessions: 40, arrival: {rate: 40/s}, keys: {count: 100000}, values: {bytes: 5000}, mix: {put: 100%}, write: local}
faults: [{at: 5s, for: 25s, do: net.delay, on: eu-west, by: 1s}]
assert:
  - {expect: propagation, quantile: 50%, after: 5s, within: 10s, le: 1.1s}
  - {expect: propagation, quantile: 100%, after: 5s, within: 10s, le: 4s}
  - {expect: propagation, quantile: 50%, after: 15s, within: 10s, ge: 1s, le: 1.1s}`)
}

// joinBehindThinLinks has a new node in fra copy about 5 MB, for which another region needs 40 s.
// Its arguments are the number of nodes in fra, further faults, and the time that the copy may
// take.
const joinBehindThinLinks = `scenario: v1
name: donors
time: {formed: true, warmup: 3s, run: 100s}
topology: {regions: [{id: fra, nodes: %d}, nyc, tokyo, london]}
store: {gc_min_age: 2s, gc_step: 1s}
workload: {until: 5s, weights: {nyc: 1}, arrival: {rate: 25/s}, keys: {count: 100000}, values: {bytes: 40kB}, mix: {put: 100%%}}
faults:
  - {at: 14s, for: 86s, do: net.bandwidth, link: "all_but(fra) -> fra", rate: 1Mbit}
  - {at: 15s, do: member.join, on: fra-2}
%s
assert: [{always: contract}, {expect: event.snapshot_installed, after: 15s, within: %s, ge: 1}]`

func TestSnapshotReturnsToItsRegion(t *testing.T) {
	const faults = `  - {at: 14s, for: 86s, do: net.bandwidth, link: "fra-1 -> fra-2", rate: 10Mbit}
  - {at: 16s, for: 5s, do: proc.pause, on: fra-1}`
	mustHold(t, fmt.Sprintf(joinBehindThinLinks, 2, faults, "25s"))
}

// The neighbor is down when the snapshot begins, so the first large values come from elsewhere.
func TestValuesOfASnapshotReturnToItsRegion(t *testing.T) {
	text := fmt.Sprintf(joinBehindThinLinks, 2, "  - {at: 13s, for: 6s, do: proc.crash, on: fra-1}", "20s")
	mustHold(t, strings.NewReplacer("25/s", "8/s", "40kB", "200kB").Replace(text))
}

func TestNeighborsThatDeliverNothingDoNotHoldUpASnapshot(t *testing.T) {
	const fault = `  - {at: 14s, for: 86s, do: net.half_open, link: "fra-2 -> fra"}`
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) { mustHold(t, fmt.Sprintf(joinBehindThinLinks, nodes, fault, "75s")) })
	}
}

// A link that is four fifths full becomes longer just after a regular pause. If the window waited
// for the next one, the median would exceed 10 s.
func TestBusyLinkFollowsAnAddedDelay(t *testing.T) {
	mustHold(t, `scenario: v1
name: busy-and-longer
time: {warmup: 3s, run: 48s, settle: 100s, formed: true}
topology: {regions: [us-east, eu-west]}
network: {bandwidth: {inter_region: 4Mbit}}
workload: {sessions: 40, weights: {us-east: 1}, arrival: {rate: 20/s}, values: {bytes: 20kB}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [{at: 8s, for: 40s, do: net.delay, on: eu-west, by: 500ms}]
assert: [{always: contract}, {expect: propagation, quantile: 50%, le: 4s}]`)
}

// A write waits for the rest of one sync and then for its own, which is 1.5 s at the median.
func TestLoneReceiverWithASlowDiskKeepsUp(t *testing.T) {
	mustHold(t, `scenario: v1
name: slow-receiver
time: {warmup: 3s, run: 45s, formed: true}
topology: {regions: [us-east, eu-west]}
workload: {sessions: 4, weights: {us-east: 1}, arrival: {rate: 10/s}, values: {bytes: 5kB}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [{at: 3s, for: 42s, do: disk.slow, on: eu-west, by: 1s}]
assert: [{always: contract}, {expect: propagation, quantile: 50%, after: 3s, within: 35s, le: 2s}]`)
}
