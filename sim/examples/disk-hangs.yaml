scenario: v1
name: disk-hangs
doc: >
  A disk hangs for twenty seconds, but its node still reports that it is up. Is that worse for the
  other nodes than a crash? In both cases, their writes should wait only until its lease ends.
seeds: {from: 1, count: 3}
time: {run: 35s}
vary: {what: [proc.crash, disk.stall]}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 30, arrival: {rate: 200/s}}
faults:
  - {at: 10s, for: 20s, do: "${what}", on: "node:a-1"}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {measure: availability, kind: put, on: "node:a-1"}
  - {expect: availability, on: all_but(a-1), after: 10s, within: 20s, by: region, ge: 99%}
  - {measure: staleness, quantile: 99%, on: all_but(a-1)}
  - {measure: latency, kind: put, quantile: [99%, 100%], on: all_but(a-1)}
