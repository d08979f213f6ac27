package scenario_test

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
