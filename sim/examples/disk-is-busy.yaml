scenario: v1
name: disk-is-busy
# https://github.com/hashicorp/consul/issues/1212, https://github.com/scylladb/scylladb/issues/5677
doc: >
  Another program keeps the disk of one node busy, so that it hangs for one of every two seconds. Do
  reads at the other nodes stay fast, and how long do writes there wait?
seeds: {from: 1, count: 2}
time: {run: 40s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 2000, arrival: {rate: 100/s}, keys: {count: 1000}} # so many that requests hardly queue
faults:
  - {at: 10s, every: 2s, until: 28s, for: 1s, do: disk.stall, on: "node:a-1"}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, on: all_but(a-1), ge: 99%}
  - {expect: latency, kind: get, quantile: 99%, on: all_but(a-1), le: 100ms}
  - {expect: latency, kind: put, quantile: 99%, on: all_but(a-1), le: 1.5s}
