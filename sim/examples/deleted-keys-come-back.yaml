scenario: v1
name: deleted-keys-come-back
# https://github.com/scylladb/scylladb/issues/3560, https://github.com/scylladb/scylladb/issues/15243
# After the node was removed: https://github.com/scylladb/scylladb/issues/4277,
# https://github.com/scylladb/scylladb/issues/23712
doc: >
  Keys are deleted and their tombstones collected while a node is down that still has them. Do the
  keys return with the node, even if the others have removed it from the cluster?
seeds: {from: 1, count: 2}
time: {run: 60s}
vary: {member: [kept, forgotten]}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
store: {gc_min_age: 2s, gc_step: 1s, silence: 8s, bound: 10s}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 200}, mix: {get: 50%, put: 20%, delete: 30%}}
faults:
  - {id: away, at: 10s, do: proc.crash, on: "node:a-1", restart_after: 35s}
  - {at: 25s, do: member.forget, on: "node:a-1", by: "node:b-1", when: {member: forgotten}}
assert:
  - {always: contract}
  - {always: no_resurrection}
  - {always: convergence}
  - {sometimes: event.entries_collected}
  - {sometimes: event.origin_removed, when: {member: forgotten}}
