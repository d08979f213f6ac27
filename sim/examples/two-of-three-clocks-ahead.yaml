scenario: v1
name: two-of-three-clocks-ahead
# https://github.com/yugabyte/yugabyte-db/issues/10628
doc: >
  Two of three machines share a host whose clock is an hour ahead for 20 s. Does every node accept
  writes soon after the correction, or only an hour later?
seeds: {from: 1, count: 3}
time: {run: 60s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 24, arrival: {rate: 100/s}, mix: {get: 50%, put: 50%}}
faults:
  - {at: 10s, for: 20s, do: clock.step, on: "node:a-1", by: 1h}
  - {at: 10s, for: 20s, do: clock.step, on: "node:a-2", by: 1h}
assert:
  - {always: contract}
  - {sometimes: event.clock_skew_detected}
  - {expect: availability, kind: put, after: 40s, within: 20s, by: node, ge: 99%}
