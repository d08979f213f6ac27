scenario: v1
name: killed-under-load
# https://github.com/nats-io/nats-server/issues/5644, https://github.com/nats-io/nats-server/issues/5441
doc: >
  Every four seconds the kernel kills a node because memory runs out, and clients keep writing. Do
  all acknowledged writes survive, and do the replicas converge?
seeds: {from: 1, count: 2}
time: {run: 25s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 30, arrival: {model: closed, think: exp(100ms)}, keys: {count: 2000}, mix: {get: 20%, put: 70%, delete: 10%}}
faults:
  - {at: 3s, every: 4s, until: 22s, do: proc.crash, on: random(1), restart_after: 2s}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {always: convergence}
