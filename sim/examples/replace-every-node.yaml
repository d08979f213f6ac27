scenario: v1
name: replace-every-node
doc: >
  Every node of a region is drained and replaced, one after another, while clients write. Are writes
  refused or lost?
seeds: {from: 1, count: 2}
time: {run: 60s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 24, arrival: {rate: 100/s}, keys: {count: 5000}, mix: {get: 50%, put: 50%}}
faults:
  - {id: first, at: 5s, for: 8s, do: member.leave, on: "node:a-1"}
  - {id: second, at: 20s, for: 8s, do: member.leave, on: "node:a-2"}
  - {id: third, at: 35s, for: 8s, do: member.leave, on: "node:a-3"}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
  - {expect: availability, on: "region:b", ge: 99.9%}
  - {expect: availability, on: a-1, except: first, ge: 95%}
  - {expect: availability, on: a-2, except: second, ge: 95%}
  - {expect: availability, on: a-3, except: third, ge: 95%}
