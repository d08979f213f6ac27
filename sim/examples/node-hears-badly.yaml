scenario: v1
name: node-hears-badly
# A half-deaf node makes all others flap: https://github.com/hashicorp/consul/issues/5928,
# https://github.com/hashicorp/serf/issues/283
# One node ignores another: https://github.com/corosync/corosync/issues/760
# Nobody reaches a node behind NAT: https://github.com/scalecube/scalecube-cluster/issues/187,
# https://github.com/rethinkdb/rethinkdb/issues/5562
doc: >
  One node loses half or all of what the other nodes send it, or of what one of them sends. Do the
  others keep working?
time: {run: 40s}
vary: {from: [all, a-1], lost: [50%, 100%]}
topology: {regions: [{id: a, at: [50, 8], nodes: 5}]}
workload: {sessions: 2000, arrival: {rate: 100/s}, keys: {count: 1000}} # so many that requests hardly queue
faults:
  - {at: 10s, for: 20s, do: net.drop, p: "${lost}", link: "${from} -> a-3"}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, on: all_but(a-3), ge: 99%}
  - {expect: latency, kind: put, quantile: 99%, on: all_but(a-3), le: 1.5s} # they wait until its lease has ended
  - {measure: availability, on: a-3}
