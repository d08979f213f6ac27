scenario: v1
name: disk-is-replaced-at-night
# The new node never gets the old writes: https://github.com/apache/couchdb/issues/3897
# It bootstraps a second cluster: https://github.com/groundhog2k/helm-charts/issues/1231
# It answers too early: https://fly.io/infra-log/2024-06-29/
doc: >
  A node loses its disk at night, when nobody writes. It joins again, even if an operator runs
  `cluster init` on it. Does it answer soon, and only once it has everything?
vary: {init: [false, true]}
seeds: {from: 1, count: 2}
time: {run: 45s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 1}]}
workload:
  - {name: evening, until: 10s, arrival: {rate: 200/s}, keys: {count: 1000}, mix: {put: 100%}}
  - {name: morning, from: 25s, arrival: {rate: 200/s}, keys: {count: 1000}, mix: {get: 100%}}
faults:
  - {at: 20s, do: proc.wipe, on: "node:b-1", restart_after: 5s, init: "${init}"}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: ready, on: b-1, le: 10s, after: 25s}
  - {always: linearizable, after: 25s} # a read may fail, but not miss a write
  - {measure: stale_reads, after: 25s}
