scenario: v1
name: both-sides-of-a-cut-write
# Both sides never connect again: https://github.com/metallb/metallb/issues/589,
# https://github.com/weaviate/weaviate/issues/10698
doc: >
  An ocean cable breaks for a minute, and both sides update the same few keys. How many updates are
  lost, who reads stale values, and do both sides converge soon afterwards?
seeds: {from: 1, count: 3}
time: {run: 90s}
topology:
  regions:
    - {id: us-east, nodes: 3}
    - {id: eu-west, nodes: 3}
    - {id: ap-northeast, nodes: 3}
workload:
  sessions: 27
  arrival: {rate: 20/s}
  counter: true # each write is based on a read
  keys: {count: 10}
faults:
  - {at: 10s, for: 1m, do: net.partition, groups: [[us-east, eu-west], ap-northeast]}
assert:
  - {always: contract}
  - {always: convergence}
  - {always: no_lost_acked_write}
  - {sometimes: event.conflict_resolved}
  - {expect: converged, le: 5s}
  - {expect: availability, kind: get, ge: 99%}
  - {measure: lost_updates, every: 10s}
  - {measure: stale_reads, by: region, every: 10s}
  - {measure: lost_updates, within: 10s} # on real nodes, it depends on the speed of the machine
  - {expect: lost_updates, after: 10s, within: 1m, ge: 40%}
  - {measure: lost_increments}
  - {measure: conflicts, within: 10s}
  - {measure: conflicts, after: 10s, within: 1m}
