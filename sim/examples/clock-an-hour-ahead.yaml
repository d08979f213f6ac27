scenario: v1
name: clock-an-hour-ahead
doc: >
  A node's clock is an hour ahead. Do its writes win over all others for an hour? It must notice,
  refuse writes and report the problem, while the other nodes continue.
seeds: {from: 1, count: 3}
time: {run: 40s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 24, arrival: {rate: 100/s}, mix: {get: 50%, put: 50%}}
faults:
  - {id: ahead, at: 10s, for: 15s, do: clock.step, on: "node:a-1", by: 1h}
assert:
  - {always: contract}
  - {always: hlc_bounded}
  - {always: no_lost_acked_write}
  - {sometimes: event.clock_skew_detected}
  - {expect: availability, kind: put, on: all_but(a-1), ge: 99%}
  - {expect: availability, kind: put, on: "node:a-1", after: 12s, within: 12s, le: 10%}
