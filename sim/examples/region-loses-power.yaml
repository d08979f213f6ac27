scenario: v1
name: region-loses-power
doc: >
  A whole region loses power for half a minute. The others keep answering. How stale may their
  answers be, when no node knows which writes the dark region has?
seeds: {from: 1, count: 2}
time: {run: 60s}
topology:
  regions:
    - {id: fra, at: [50.1, 8.7], nodes: 3}
    - {id: nyc, at: [40.7, -74], nodes: 3}
    - {id: sin, at: [1.3, 103.8], nodes: 3}
workload: {sessions: 30, arrival: {rate: 150/s}, keys: {count: 5000}}
faults:
  - {id: dark, at: 15s, do: proc.crash, on: "region:fra", restart_after: 30s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence, within: 10s}
  - {expect: availability, on: all_but(fra), ge: 99.9%}
  - {expect: availability, on: "region:fra", except: dark, ge: 95%}
  - {expect: furthest_behind, after: 15s, within: 30s, ge: 25s, le: 31s}
  - {measure: staleness, quantile: 100%, on: all_but(fra)}
