scenario: v1
name: connections-die-unnoticed
# A firewall forgets idle connections: https://github.com/Netflix/dynomite/issues/714,
# https://github.com/etcd-io/etcd/issues/18052
# A packet above the MTU blocks its connection: https://github.com/weaveworks/weave/issues/3012,
# https://github.com/quickwit-oss/chitchat/issues/59
doc: >
  A firewall forgets all connections between two regions, and neither side notices for ten seconds.
  Do nodes report how stale their answers are, and do they catch up soon afterwards?
seeds: {from: 1, count: 2}
time: {run: 40s}
topology: {regions: [{id: fra, at: [50.1, 8.7], nodes: 3}, {id: nyc, at: [40.7, -74], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 1000}}
faults:
  - {at: 10s, for: 10s, do: net.half_open, link: "fra <-> nyc"}
assert:
  - {always: contract}
  - {always: honest_staleness}
  - {always: no_lost_acked_write}
  - {expect: availability, ge: 99%}
  - {expect: furthest_behind, ge: 9s}
  - {expect: staleness, quantile: 99%, after: 25s, le: 500ms}
