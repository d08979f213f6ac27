scenario: v1
name: false-suspicions
# UDP is blocked, and TCP is not: https://github.com/hashicorp/serf/issues/216,
# https://github.com/hashicorp/consul/issues/19965
doc: >
  Every few seconds the failure detector wrongly reports nodes as down to half of the cluster. Does
  this cost anything but time?
seeds: {from: 1, count: 3}
time: {run: 40s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 5000}}
faults:
  - {at: 5s, every: 3s, until: 30s, for: 1s, do: member.suspect, on: random(2), by: random(3)}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
  - {expect: availability, ge: 99%}
  - {measure: latency, kind: put, quantile: 99%}
  - {measure: stale_reads}
