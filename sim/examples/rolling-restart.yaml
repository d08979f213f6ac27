scenario: v1
name: rolling-restart
doc: >
  The nodes of a region restart one after another. How long does a write at the other nodes take if
  each node is killed, and how long if it stops gracefully and hands back its lease?
seeds: {from: 1, count: 3}
time: {run: 25s}
vary: {how: [proc.crash, proc.stop]}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 200/s}, keys: {count: 1000}}
faults:
  - {at: 5s, do: "${how}", on: "node:a-1", restart_after: 2s}
  - {at: 11s, do: "${how}", on: "node:a-2", restart_after: 2s}
  - {at: 17s, do: "${how}", on: "node:a-3", restart_after: 2s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-1), after: 5s, within: 5s, ge: 500ms, le: 2s, when: {how: proc.crash}}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-2), after: 11s, within: 5s, ge: 500ms, le: 2s, when: {how: proc.crash}}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-3), after: 17s, within: 5s, ge: 500ms, le: 2s, when: {how: proc.crash}}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-1), after: 5s, within: 5s, le: 150ms, when: {how: proc.stop}}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-2), after: 11s, within: 5s, le: 150ms, when: {how: proc.stop}}
  - {expect: latency, kind: put, quantile: 100%, on: all_but(a-3), after: 17s, within: 5s, le: 150ms, when: {how: proc.stop}}
