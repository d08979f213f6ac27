scenario: v1
name: more-writes-than-bandwidth
doc: >
  Two nodes on each side of an ocean share one megabit a second, and clients write more than
  that. Do queues stay bounded, do nodes report their lag, and do they converge once the writes
  stop?
time: {run: 30s, settle: 2m}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [-33.9, 151.2], nodes: 2}]}
network: {bandwidth: {inter_region: 1Mbit, queue: 1MiB}}
workload:
  sessions: 200 # a waiting client asks nothing, so few of them would lower the rate
  arrival: {rate: 300/s}
  values: {bytes: 3kB}
  mix: {get: 20%, put: 80%}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
  - {expect: availability, kind: get, ge: 99%}
  - {expect: furthest_behind, ge: 5s}
  - {measure: staleness, quantile: 99%}
  - {measure: propagation, quantile: 99%}
