# A large value is rewritten faster than a thin link carries it, so detours begin. The node must
# not request each version from the source that it has just left as well.
plan: v1
scenario: |
  scenario: v1
  name: calm-1799530001400025
  seeds: {from: 1799530001400025}
  time: {run: 34s, settle: 2m}
  noise: true
  topology: {regions: [{id: ap-south, nodes: 1}, {id: eu-west, nodes: 1}, {id: sa-east, nodes: 2}]}
  store: {bound: 4s}
  workload:
    - {sessions: 1, weights: {sa-east: 1}, arrival: {model: closed, think: 100ms}, keys: {count: 1}, values: {bytes: 66000B}, mix: {put: 100%}}
  network: {bandwidth: {inter_region: 784Kbit}, jitter: {median: 10%, sigma: 0.5}}
  assert: [{always: contract}]
seed: 1799530001400025
for: 25.959656915s
faults: []
