package validity

import (
	"strings"
	"testing"
)

// A removed node serves `region` reads for as long as it has a lease. Ann's writes at level all
// must succeed, and the removed node us-east-1 must not then give Bob an older value as `region`.
func TestLevelAllWaitsForTheLeaseOfARemovedNode(t *testing.T) {
	const head = `scenario: v1
name: removed-node-has-a-lease
topology: {regions: [{id: us-east, nodes: 3}]}
time: {formed: true, run: 20s}
assert: [{always: contract}, {expect: event.write_unconfirmed, le: 0}]
`
	t.Run("it is cut off, and uses its last lease", func(t *testing.T) {
		mustHold(t, head+`faults:
  - {at: 1s, for: 2s, do: net.isolate, on: us-east-1}
  - {at: 1.05s, do: member.forget, on: us-east-1, by: us-east-3}
script:
  steps:
    - {at: 1.1s, who: Ann, do: put, key: k, value: new, node: us-east-2, model: all}
    - {after: 1ms, who: Bob, do: get, key: k, node: us-east-1}`)
	})
	// The first write lets more than a lease pass. The grantor passes writes on to the removed
	// node, so only a write that is acknowledged at once can be missed. The removed node's
	// lease has gaps, so Ann tries several moments.
	t.Run("a grantor misses the epoch for seconds, and gives it new leases", func(t *testing.T) {
		for _, at := range []string{"10.5s", "10.7s", "10.9s", "11.1s"} {
			mustHold(t, head+`faults:
  - {at: 2s, for: 10s, do: net.epoch_loss, p: 100%, link: "all -> us-east-1"}
  - {at: 2s, for: 10s, do: net.epoch_loss, p: 100%, link: "all -> us-east-3"}
  - {at: 2s, for: 14s, do: net.partition, groups: [us-east-1, us-east-2]}
  - {at: 2.05s, do: member.forget, on: us-east-1, by: us-east-2}
script:
  steps:
    - {at: 3s, who: Cem, do: put, key: other, value: old, node: us-east-2, model: all}
    - {at: `+at+`, who: Ann, do: put, key: k, value: new, node: us-east-2, model: all}
    - {after: 1ms, who: Bob, do: get, key: k, node: us-east-1}`)
		}
	})
}

// A node that is too far from its region gets no lease. Its writes still reach the level all, even
// after a node of its region was removed and after its own restart.
func TestLevelAllNeedsNoLease(t *testing.T) {
	const head = `scenario: v1
name: level-all-without-a-lease
topology: {regions: [{id: us-east, nodes: 4}]}
time: {formed: true, run: 25s}
workload: {write: all, sessions: 60, arrival: {rate: 8/s}, mix: {put: 100%}}
assert: [{always: contract}, {expect: availability, on: us-east-1, after: 15s, ge: 100%}]
faults:
  - {at: 2s, do: net.delay, by: 400ms, on: us-east-1}
`
	const removal = "  - {at: 4s, for: 1s, do: member.leave, on: us-east-4}\n"
	for name, faults := range map[string]string{
		"without a removal": "",
		"after a removal":   removal,
		"after a restart":   removal + "  - {at: 9s, for: 100ms, do: proc.crash, on: us-east-1}",
	} {
		t.Run(name, func(t *testing.T) { mustHold(t, head+faults) })
	}
}

// A drain cannot finish while another member's disk is stalled, but an admission needs only a
// majority.
func TestJoinBesideAStuckDrain(t *testing.T) {
	mustHold(t, `scenario: v1
name: join-beside-a-stuck-drain
topology: {regions: [{id: us-east, nodes: 5}, {id: eu-west, nodes: 5}, {id: ap-northeast, nodes: 5}]}
time: {run: 30s}
workload: {sessions: 30, arrival: {rate: 30/s}, mix: {get: 98%, put: 2%}}
faults:
  - {at: 19s, do: disk.stall, on: eu-west-2}
  - {at: 20s, do: member.leave, on: us-east-3}
  - {at: 22s, do: member.join, on: eu-west-5}
assert: [{always: contract}, {expect: ready, on: eu-west-5, le: 27s}]`)
}

// A new node with a correct clock first reaches a member whose clock was ahead, and which has
// restarted. The new node must serve although its admission has a timestamp from the future, and
// another member is down.
func TestNodeThatJoinsDuringALeadServes(t *testing.T) {
	mustHold(t, `scenario: v1
name: join-during-a-lead
topology: {regions: [{id: us-east, nodes: 6}]}
time: {run: 50s}
workload: {sessions: 6, arrival: {rate: 6/s}, mix: {put: 100%}}
faults:
  - {at: 1s, for: 14s, do: net.isolate, on: us-east-1}
  - {at: 7s, for: 3s, do: clock.step, by: 1h, on: us-east-1}
  - {at: 12s, for: 1s, do: proc.crash, on: us-east-1}
  - {at: 12s, do: proc.crash, on: us-east-5}
  - {at: 13s, for: 8s, do: net.partition, groups: [us-east-6, [us-east-2, us-east-3, us-east-4]]}
  - {at: 18s, do: member.join, on: us-east-6}
assert: [{always: contract}, {expect: availability, on: us-east-6, after: 40s, ge: 100%}]`)
}

// No cluster can be recovered from a node that has none of its data.
func TestMajorityIsNotLostWhileTheSurvivorNeedsASnapshot(t *testing.T) {
	r := mustHold(t, `scenario: v1
name: only-survivor-needs-a-snapshot
topology: {regions: [{id: us-east, nodes: 3}]}
time: {run: 15s}
store: {gc_min_age: 500ms, gc_step: 1s}
workload: {sessions: 3, arrival: {rate: 5/s}}
faults:
  - {at: 4s, for: 10s, do: net.snapshot_loss, p: 100%}
  - {at: 5s, do: member.join, on: us-east-3}
  - {at: 10s, for: 1s, do: cluster.lose_majority, on: all_but(us-east-3)}
assert: {always: contract}`)
	if why := r.Unchecked(); !strings.Contains(why, "could not recover") {
		t.Errorf("the run is not checked because of %q, want the fault to be skipped", why)
	}
}

// The disk of a survivor is rolled back to several epochs before a recovery. Its peers must notice
// that as they would without the recovery, so that the node is replaced.
func TestSurvivorIsRolledBackToBeforeARecovery(t *testing.T) {
	r := mustHold(t, `scenario: v1
name: survivor-rolled-back
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 3}]}
time: {run: 25s}
workload: {sessions: 3, arrival: {rate: 5/s}}
faults:
  - {at: 1s, for: 22s, do: proc.restore, on: us-east-1}
  - {at: 3s, for: 100ms, do: member.leave, on: eu-west-3}
  - {at: 12s, for: 1s, do: cluster.lose_majority, on: eu-west}
assert: {always: contract}`)
	if why := r.Unchecked(); why != "" {
		t.Errorf("the run is not checked: %s", why)
	}
}
