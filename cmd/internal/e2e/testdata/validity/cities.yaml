scenario: v1
name: cities
doc: Twenty cities have formed a cluster by joining. That is more regions than a node has neighbors in.
seeds: {count: 3}
time: {run: 15s}
topology: {generate: {regions: 20}}
workload: {sessions: 20, arrival: {rate: 5/s}, mix: {put: 100%}}
assert:
  - {always: convergence}
  - {measure: propagation, quantile: [50%, 90%]}
  - {measure: propagation, nodes: 50%, quantile: 50%}
