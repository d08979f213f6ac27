scenario: v1
name: disk-is-replaced
# The new node is refused for a day: https://github.com/hashicorp/consul/issues/3070,
# https://github.com/hashicorp/consul/issues/7396
doc: >
  A node loses its disk and returns with the same name and an empty one. Do its acknowledged writes
  survive, and does it become a full replica again?
seeds: {from: 1, count: 4}
time: {run: 40s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 2000}}
faults:
  - {at: 10s, do: proc.wipe, on: "node:a-2", restart_after: 5s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
