# A value is late only because the window of a healthy link is still growing, and the detour leads
# through a link that is too thin. The node must leave that detour when it falls further behind.
plan: v1
scenario: |
  scenario: v1
  name: calm-1799141900722
  seeds: {from: 1799141900722}
  time: {run: 20s, settle: 2m}
  noise: false
  topology: {regions: [{id: af-south, nodes: 2}, {id: eu-west, nodes: 4}, {id: ap-northeast, nodes: 2}]}
  store: {bound: 6s, propagation: batched, compare_interval: 10s}
  workload:
    - {sessions: 2, weights: {ap-northeast: 1}, arrival: {model: closed, think: 600ms}, keys: {count: 100000}, values: {bytes: 100000B}, mix: {put: 100%}}
  network: {}
  faults:
    - {at: 2s, for: 18s, link: "eu-west <-> af-south", do: net.bandwidth, rate: 444Kbit}
  assert: [{always: contract}]
seed: 1799141900722
for: 20.488682624s
only: [8/0, 8/2, 8/3, 8/4, 8/6, 8/7, 8/8, 9/0]
no_jitter: true
faults:
- {id: 4294967296, at: 8.449s, for: 12.039682624s, do: net.bandwidth, rate: 0.444Mbit, from: [eu-west-1, eu-west-4], to: [af-south-1, af-south-2]}
