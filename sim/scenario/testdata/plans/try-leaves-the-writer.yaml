# A node has asked af-south for a write in vain, and has just turned to the writer, whose link is healthy.
# Its try must not lead back to af-south, although no other region is left.
plan: v1
scenario: |
  scenario: v1
  name: calm-1799805000017
  seeds: {from: 1799805000017}
  time: {run: 20s, settle: 2m}
  noise: false
  topology: {regions: [{id: af-south, nodes: 2}, {id: ap-south, nodes: 1}, {id: eu-west, nodes: 1}]}
  store: {bound: 5s, propagation: batched}
  workload:
    - {sessions: 1, weights: {ap-south: 1}, arrival: {model: closed, think: 160ms}, keys: {count: 100000}, values: {bytes: 200000B}, mix: {put: 100%}}
    - {sessions: 1, weights: {eu-west: 1}, arrival: {model: closed, think: 160ms}, keys: {count: 100000}, values: {bytes: 200000B}, mix: {put: 100%}}
  network: {}
  faults:
    - {at: 2s, for: 18s, link: "eu-west -> af-south", do: net.loss, p: 30%}
  assert: [{always: contract}]
seed: 1799805000017
for: 17.905232214s
only: [4/0, 4/1, 4/2, 4/3, 4/4, 4/5, 4/8, 4/9, 4/10, 4/11, 4/12, 4/13, 4/34, 5/0, 5/1, 5/2, 5/3, 5/4, 5/5, 5/6, 5/7, 5/8, 5/9, 5/10, 5/11, 5/12, 5/15, 5/16, 5/17, 5/18, 5/19, 5/20, 5/30]
no_jitter: true
faults:
- {id: 4294967296, at: 7.775s, for: 10.130232214s, do: net.loss, p: 30%, from: [eu-west-1], to: [af-south-1, af-south-2]}
