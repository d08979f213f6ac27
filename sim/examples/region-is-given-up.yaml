scenario: v1
name: region-is-given-up
# https://github.com/hashicorp/serf/issues/605
doc: >
  A region is cut off until an operator removes it from the cluster, and its clients keep creating
  keys. Are these keys lost? Writes that only a removed node has are in its backup file.
seeds: {from: 1, count: 2}
time: {run: 70s, settle: 60s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: c, at: [1, 103], nodes: 2}]}
store: {gc_min_age: 5s, gc_step: 1s}
workload: {sessions: 20, arrival: {rate: 40/s}, keys: {count: 500000}, mix: {put: 100%}}
faults:
  - {at: 10s, for: 50s, do: net.cut, on: "region:c"}
  - {at: 30s, do: member.forget, on: "region:c", by: "node:a-1"}
assert:
  - {always: contract}
  - {measure: no_lost_acked_write.violated}
  - {always: convergence}
  - {sometimes: event.origin_removed}
  - {measure: availability, on: "region:c", after: 10s, within: 50s}
