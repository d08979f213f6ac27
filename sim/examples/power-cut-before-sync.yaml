scenario: v1
name: power-cut-before-sync
doc: >
  Nodes delay disk syncs by 100 ms. Power fails at a third of them, and later everywhere. Are
  acknowledged writes lost? With local acknowledgements some may be, with region acknowledgements
  none.
seeds: {from: 1, count: 4}
time: {run: 30s}
vary: {write: [local, region]}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 3}]}
store: {sync_interval: 100ms}
workload: {sessions: 30, arrival: {rate: 300/s}, keys: {count: 20000}, mix: {get: 20%, put: 80%}, write: "${write}"}
faults:
  - {at: 10s, do: proc.crash, on: random(2), restart_after: 3s}
  - {at: 20s, do: proc.crash, on: all, restart_after: 3s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write, when: {write: region}}
  - {sometimes: no_lost_acked_write.violated, when: {write: local}}
  - {measure: no_lost_acked_write.violated}
