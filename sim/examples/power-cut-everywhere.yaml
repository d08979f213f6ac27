scenario: v1
name: power-cut-everywhere
doc: >
  All nodes of all regions lose power at once, during writes, twice. Do all acknowledged writes
  survive?
seeds: {from: 1, count: 4}
time: {run: 40s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 30, arrival: {rate: 300/s}, keys: {count: 5000}, mix: {get: 20%, put: 70%, delete: 10%}}
faults:
  - {at: 10s, do: proc.crash, on: all, restart_after: 3s}
  - {at: 25s, do: proc.crash, on: all, restart_after: 1s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: no_thin_air_reads}
  - {always: convergence}
