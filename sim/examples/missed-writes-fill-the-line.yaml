scenario: v1
name: missed-writes-fill-the-line
# https://github.com/scylladb/scylladb/issues/7976, https://github.com/scylladb/scylladb/issues/13044
doc: >
  A node returns after half a minute, and fetches what it has missed over a link of two megabits a
  second. Do clients of the other nodes have to wait?
seeds: {from: 1, count: 2}
time: {run: 60s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 1}]}
network: {bandwidth: {inter_region: 2Mbit, queue: 1MiB}}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 5000}, values: {bytes: 3kB}, mix: {get: 50%, put: 50%}}
faults:
  - {at: 5s, do: proc.crash, on: "node:b-1", restart_after: 30s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: latency, kind: put, quantile: 99%, on: "region:a", after: 35s, le: 500ms}
  - {expect: ready, on: b-1, after: 35s, le: 5s}
  - {measure: staleness, quantile: 99%, on: b-1, after: 35s}
