scenario: v1
name: isolation
doc: A run for the Compose cluster, which compose.js and deploy/cluster-test disturb.
time: {warmup: 1s, run: 20s}
topology: {regions: [{id: ap-northeast, nodes: 3}, {id: eu-west, nodes: 3}, {id: us-east, nodes: 3}]}
workload: {mix: {get: 70%, put: 30%}} # without deletes, so that the map always shows a value
faults: [{at: 0s, for: 20s, do: net.isolate, on: ap-northeast}]
assert: [{always: convergence}]
