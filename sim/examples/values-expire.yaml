scenario: v1
name: values-expire
# Expired values return after a restart: https://github.com/nats-io/nats-server/issues/4162
# Clock steps move the expiration: https://github.com/redis/redis/issues/217, https://github.com/redis/redis/issues/3127
doc: >
  Values last for some seconds. One node restarts, and the clock of another one is set back by a
  minute. Do values still expire on time? One of the guarantees says that they do, within 1.5 s.
seeds: {from: 1, count: 2}
time: {run: 40s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 200}, values: {ttl: uniform(3s..20s)}, mix: {get: 60%, put: 40%}}
faults:
  - {at: 10s, do: proc.crash, on: "node:a-1", restart_after: 8s}
  - {at: 15s, for: 10s, do: clock.step, on: "node:a-2", by: -1m}
assert:
  - {always: contract}
  - {always: convergence}
