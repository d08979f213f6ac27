package validity

import "testing"

// Forty origins write after a member has fallen silent, and one node restarts behind its partition.
func TestBookmarksWorkBesideASilentMember(t *testing.T) {
	mustHold(t, `scenario: v1
name: forty-cities
time: {warmup: 2s, formed: true, run: 13s}
topology: {generate: {regions: 40}}
workload: {sessions: 40, arrival: {rate: 100/s}, keys: {count: 3}, mix: {get: 70%, put: 30%}, session: {bookmark: causal}}
faults:
  - {at: 4s, for: 9s, do: net.isolate, on: per}
  - {at: 5s, for: 500ms, do: proc.crash, on: per}
assert:
  - {always: contract}
  - {expect: availability, on: per, after: 11s, within: 2s, ge: 100%}
  - {expect: availability, on: all_but(per), ge: 100%}`)
}

// A late status makes its sender's clock seem behind, and two such peers would outvote a correct
// clock.
func TestLateMessagesAreNotTakenForAWrongClock(t *testing.T) {
	for name, faults := range map[string]string{
		"all links are slow":         "{for: 60s, do: net.delay, by: 2s}",
		"only the way there is slow": `{for: 60s, do: net.delay, by: 16s, link: "all_but(fra) -> fra"}`,
		"messages take 35 s":         "{for: 60s, do: net.delay, by: 35s}",
		"a slow link reconnects":     "{for: 60s, do: net.delay, by: 2s, on: fra}, {at: 5s, for: 15s, do: net.isolate, on: fra}",
		"the other disks are slow":   "{for: 60s, do: disk.slow, by: 8s, on: all_but(fra)}",
	} {
		t.Run(name, func(t *testing.T) {
			mustHold(t, threeCities+"faults: ["+faults+"]\nassert: [{always: contract}, {expect: availability, on: fra, ge: 100%}]")
		})
	}
}

func TestClockThatIsAheadIsFoundOnASlowLink(t *testing.T) {
	mustHold(t, threeCities+`faults: [{for: 60s, do: net.delay, by: 2s}, {at: 5s, for: 55s, do: clock.step, by: 10s, on: fra}]
assert: [{always: contract}, {expect: availability, on: fra, le: 0%}, {expect: availability, on: nyc, ge: 100%}]`)
}

// A node that starts or wakes has no upper bounds on its peers' clocks, so it cannot know why their
// statuses seem late. Writes that it accepted meanwhile would get it removed, and would be lost.
func TestClockThatMayBeAheadWaitsForItsProbes(t *testing.T) {
	const (
		restart = "{at: 3s, for: 2s, do: proc.crash, on: fra}"
		suspend = "{at: 3s, for: 10s, do: proc.suspend, on: fra}"
		slow    = "{for: 40s, do: net.delay, by: 2s, on: fra}"
		head    = `scenario: v1
name: probes
time: {run: 40s, settle: 90s}
topology: {regions: [fra, nyc, tokyo]}
workload: {sessions: 60, arrival: {rate: 40/s}, weights: {fra: 1}, keys: {count: 100000}, mix: {put: 100%}, write: local}
`
	)
	for name, faults := range map[string]string{
		"it wakes on healthy links":        suspend,
		"it wakes beside slow links":       suspend + ", " + slow,
		"it restarts beside slow links":    restart + ", " + slow,
		"it restarts and can only receive": restart + `, {at: 2s, for: 25s, do: net.half_open, link: "fra -> all_but(fra)"}`,
	} {
		t.Run(name, func(t *testing.T) {
			mustHold(t, head+"faults: [{at: 4s, for: 26s, do: clock.step, by: 1h, on: fra}, "+faults+`]
assert: [{always: contract}, {always: no_lost_acked_write}, {expect: availability, after: 5s, within: 23s, le: 0%}]`)
		})
	}
	t.Run("a correct clock waits for one probe", func(t *testing.T) {
		mustHold(t, head+"faults: ["+restart+", "+slow+"]\nassert: [{always: contract}, {expect: availability, after: 13s, ge: 100%}]")
	})
}

// The others hear a node whose clock was set back, but their probes do not reach it. Its clock is
// still within the interval that they knew, which must not count as a correction.
func TestMemberIsNotRemovedWhileItsClockMayBeBehind(t *testing.T) {
	mustHold(t, threeCities+`faults:
  - {at: 2s, for: 45s, do: net.half_open, link: "all_but(fra) -> fra"}
  - {at: 5s, for: 45s, do: clock.step, by: -1h, on: fra}
assert: [{always: contract}, {expect: event.epoch_adopted, after: 5s, within: 44s, le: 0}]`)
}

// A clock that is 4 s ahead is beyond the delay of its link plus 1.8 s. Its node rejects writes
// while the clock is wrong, and only then.
func TestWrongClockBesideASlowLink(t *testing.T) {
	for name, regions := range map[string]string{
		"in three regions": "[fra, nyc, tokyo]",
		"in one region":    "[{id: fra, nodes: 3}]",
	} {
		t.Run(name, func(t *testing.T) {
			mustHold(t, `scenario: v1
name: slow-link
time: {warmup: 8s, run: 45s, settle: 60s}
topology: {regions: `+regions+`}
workload: {sessions: 9, arrival: {rate: 9/s}, keys: {count: 5}, mix: {put: 100%}, write: local}
faults:
  - {at: 2s, for: 43s, do: net.delay, by: 1s, on: fra-1}
  - {at: 10s, for: 25s, do: clock.step, by: 4s, on: fra-1}
assert:
  - {always: contract}
  - {expect: availability, on: fra-1, after: 11s, within: 23s, le: 0%}
  - {expect: availability, on: fra-1, after: 36s, ge: 100%}`)
		})
	}
}

// A node that believed this clock would put the timestamps of the whole cluster ahead.
func TestWrongClockIsNoticedWithoutAnAnswer(t *testing.T) {
	mustHold(t, `scenario: v1
name: cannot-ask
time: {warmup: 8s, run: 70s, settle: 60s}
topology: {regions: [fra, nyc, tokyo]}
workload: {sessions: 9, arrival: {rate: 9/s}, keys: {count: 100000}, mix: {put: 100%}, write: local}
faults:
  - {at: 2s, for: 50s, do: net.half_open, link: "fra-1 -> all_but(fra-1)"}
  - {at: 3s, for: 52s, do: clock.step, by: 20s, on: fra-1}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, on: fra-1, after: 4s, within: 46s, le: 0%}`)
}

func TestNodeThatRestartsWithAWrongClockAcceptsNoWrite(t *testing.T) {
	mustHold(t, `scenario: v1
name: restart
time: {warmup: 8s, run: 15s, settle: 60s}
topology: {regions: [fra, nyc, tokyo]}
workload: {sessions: 30, arrival: {rate: 150/s}, mix: {put: 100%}, write: local}
faults:
  - {at: 1s, for: 2s, do: proc.crash, on: fra-1}
  - {at: 2s, for: 13s, do: clock.step, by: 10s, on: fra-1}
assert: [{always: contract}, {expect: availability, on: fra-1, after: 2s, within: 12s, le: 0%}]`)
}

// The clock is corrected while its node is paused, so the node learns of that only 35 s later.
func TestNodeServesAfterItsClockWasCorrectedInAPause(t *testing.T) {
	mustHold(t, `scenario: v1
name: corrected-in-a-pause
time: {run: 60s}
topology: {regions: [fra, nyc]}
workload: {sessions: 4, arrival: {rate: 5/s}, mix: {get: 50%, put: 50%}}
faults: [{at: 5s, for: 10s, do: clock.step, by: 1h, on: fra}, {at: 10s, for: 40s, do: proc.pause, on: fra}]
assert: [{always: contract}, {expect: availability, on: fra, after: 52s, ge: 100%}]`)
}

// threeCities writes only once the nodes have forgotten the clock readings from before the faults.
const threeCities = `scenario: v1
name: three-cities
time: {run: 60s, settle: 90s}
topology: {regions: [fra, nyc, tokyo]}
workload: {from: 30s, until: 59s, arrival: {rate: 5/s}, mix: {put: 100%}, write: local}
`

// Reads with bookmarks meet the new time before the node begins its next step.
func TestClockIsSetBackDuringASync(t *testing.T) {
	mustHold(t, `scenario: v1
name: set-back
time: {run: 3s}
topology: {regions: [fra, nyc]}
workload: {arrival: {rate: 100/s}, write: local, session: {bookmark: causal}}
faults:
  - {at: 1s, for: 1s, do: disk.slow, by: 200ms, on: fra}
  - {at: 1500ms, for: 1s, do: clock.step, by: -3s, on: fra}
assert: [{always: contract}]`)
}

// A sync that began during the fault ends with it, as on real nodes.
func TestSlowDiskEndsWithItsFault(t *testing.T) {
	mustHold(t, `scenario: v1
name: slow-disk
time: {warmup: 2s, run: 9s, formed: true}
topology: {regions: [{id: fra, nodes: 2}, {id: nyc, nodes: 2}]}
workload: {sessions: 200, arrival: {rate: 80/s}, keys: {count: 100000}, mix: {put: 100%}, write: local}
faults:
  - {at: 1s, for: 3s, do: disk.slow, on: fra-2, by: 1m}
  - {at: 1s, for: 2s, do: disk.slow, on: fra-2, by: 1h}
  - {at: 1s, for: 2s, do: disk.stall, on: fra-2}
assert:
  - {always: contract}
  - {expect: availability, on: fra-2, after: 1.2s, within: 0.7s, le: 0%}
  - {expect: availability, on: fra-2, after: 4.5s, ge: 100%}`)
}

// A write waits for the sync in progress, and then for its own, however many others share it.
func TestWritesShareASlowSync(t *testing.T) {
	mustHold(t, `scenario: v1
name: shared-syncs
time: {warmup: 3s, run: 10s}
topology: {regions: [us-east, eu-west]}
workload: {sessions: 2000, weights: {eu-west: 1}, arrival: {rate: 200/s}, keys: {count: 1000000}, mix: {put: 100%}, write: local}
faults: [{at: 1s, for: 9s, do: disk.slow, on: eu-west, by: 500ms}]
assert: [{expect: availability, ge: 99%}, {expect: latency, quantile: 80%, le: 1s}]`)
}

// With these disks, leases come and go. A write must not wait for its region until its client gives
// up, merely because the node had a lease when the write arrived.
func TestWritesSucceedWhileLeasesFlap(t *testing.T) {
	for _, by := range []string{"200ms", "250ms"} {
		mustHold(t, `scenario: v1
name: flapping-leases
time: {warmup: 3s, run: 40s, formed: true}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
workload: {sessions: 1000, arrival: {rate: 5/s}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [{at: 1s, for: 39s, do: disk.slow, on: eu-west, by: `+by+`}]
assert: [{always: contract}, {expect: availability, ge: 100%}, {expect: event.write_downgraded, ge: 1}]`)
	}
}

// The survivor loses its lease for a moment. That must not downgrade the writes that are waiting.
func TestWritesWaitForAFailover(t *testing.T) {
	mustHold(t, `scenario: v1
name: failover
time: {warmup: 3s, run: 6s, formed: true}
topology: {regions: [{id: us-east, nodes: 2}, eu-west]}
workload: {until: 2300ms, sessions: 1000, weights: {us-east: 1}, arrival: {rate: 200/s}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [{at: 2s, for: 4s, do: proc.crash, on: us-east-2}]
assert: [{always: contract}, {expect: event.write_downgraded, le: 0}]`)
}

// Each change of a region's lease holders or grantors ends all leases for a moment. A write that
// arrives then must wait for the next lease.
func TestWritesKeepTheirLevelWhileOtherNodesComeAndGo(t *testing.T) {
	for _, faults := range []string{
		"{at: 1s, on: us-east-1, do: member.join}",
		"{at: 1s, on: us-east-1, do: member.leave}",
		"{at: 1s, on: us-east-1, do: proc.crash, for: 3s}",
		// The returning node reaches the writer late, and leaves it out of a holder set.
		"{at: 1s, on: us-east-1, do: proc.crash, for: 3s}, {at: 2s, for: 3400ms, do: net.cut, link: us-east-1 <-> us-east-3}",
	} {
		mustHold(t, `scenario: v1
name: changing-holders
time: {warmup: 8s, run: 8s, formed: true}
topology: {regions: [{id: us-east, nodes: 3}, eu-west]}
workload:
  {sessions: 1000, session: {primary: us-east-3}, weights: {us-east: 1}, arrival: {rate: 300/s}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [`+faults+`]
assert: [{always: contract}, {expect: event.write_downgraded, le: 0}]`)
	}
}
