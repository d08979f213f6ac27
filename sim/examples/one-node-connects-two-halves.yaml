scenario: v1
name: one-node-connects-two-halves
doc: >
  The network splits into two halves, and one node still sees both. Do writes get across this
  bridge?
seeds: {from: 1, count: 3}
time: {run: 40s}
topology:
  regions:
    - {id: us-east, nodes: 3}
    - {id: eu-west, nodes: 3}
    - {id: ap-northeast, nodes: 3}
workload: {sessions: 21, arrival: {rate: 100/s}}
faults:
  - {id: torn, at: 10s, for: 25s, do: net.cut, shape: bridge}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  # The lag is typically 2 s. A detour may take 4 s for each link, and the path over the bridge has two.
  # Without the bridge, the lag would grow for all 25 s of the cut.
  - {expect: furthest_behind, quantile: 100%, le: 8s}
  - {measure: propagation, quantile: 99%}
