scenario: v1
name: disks-are-full
# The node never starts again: https://github.com/basho/riak/issues/282,
# https://github.com/scylladb/scylladb/issues/11427
doc: >
  The disks of one region are full for twenty seconds, and one of its nodes restarts meanwhile. Does
  the region refuse writes, keep answering reads, and recover with all acknowledged writes?
seeds: {from: 1, count: 3}
time: {run: 50s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 5000}}
faults:
  - {at: 10s, for: 20s, do: disk.full, on: "region:a"}
  - {at: 15s, do: proc.crash, on: "node:a-3", restart_after: 2s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, kind: get, on: all_but(a-3), ge: 99%}
  - {expect: availability, kind: put, ge: 60%, le: 90%}
  - {measure: availability, kind: put, on: "region:a", after: 10s, within: 20s}
