# The link to af-south-2 hangs, and a detour of ap-south-1 through that node fails. Its downloads
# must then prefer af-south-1, although both are equally near.
scenario: v1
name: large-values-after-a-failed-detour
seeds: {from: 8, count: 9}
time: {run: 20s, settle: 2m}
topology: {regions: [{id: ap-south, nodes: 1}, {id: af-south, nodes: 2}]}
store: {bound: 5s, propagation: batched}
workload:
  - {sessions: 1, weights: {ap-south: 1}, arrival: 10/s, keys: 100000, values: {bytes: 10kB}, mix: {put: 100%}}
  - {sessions: 1, arrival: 1.65/s, keys: 20, values: {bytes: 1MB, ttl: 3s}, mix: {put: 100%}, session: {bookmark: causal}}
faults:
  - {at: 2s, for: 18s, do: net.clog, link: ap-south-1 -> af-south-2}
assert: {always: contract}
