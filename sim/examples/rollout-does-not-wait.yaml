scenario: v1
name: rollout-does-not-wait
# https://github.com/scylladb/scylla-operator/issues/1077
doc: >
  A rollout restarts the next node before the previous one is back. How many reads fail if clients
  stay with their node, and how many if they turn to another one?
seeds: {from: 1, count: 3}
time: {run: 40s}
vary: {failover: [0s, 1s]}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 200/s}, keys: {count: 1000}, session: {failover: "${failover}"}}
faults:
  - {at: 10s, do: proc.crash, on: "node:a-1", restart_after: 5s}
  - {at: 14s, do: proc.crash, on: "node:a-2", restart_after: 5s}
  - {at: 18s, do: proc.crash, on: "node:a-3", restart_after: 5s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
  - {expect: availability, kind: get, on: "region:a", le: 90%, when: {failover: 0s}}
  - {expect: availability, kind: get, on: "region:a", ge: 97%, when: {failover: 1s}}
  - {measure: availability, kind: put, on: "region:a"}
