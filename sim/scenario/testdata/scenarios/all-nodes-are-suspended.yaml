# The host of both nodes sleeps for ten minutes. That is no jump of a clock: values expire
# meanwhile, and writes with a TTL succeed as soon as the host wakes up.
scenario: v1
name: all-nodes-are-suspended
seeds: 2
topology: {regions: [{id: fra, nodes: 2}]}
time: {run: 10m45s}
workload: {sessions: 4, arrival: {rate: 4/s}, keys: {count: 40}, values: {ttl: uniform(10s..4m)}, mix: {get: 50%, put: 50%}}
faults: [{at: 15s, for: 10m, do: proc.suspend, on: all}]
assert:
  - {always: contract}
  - {expect: availability, after: 10m16s, ge: 100%}
