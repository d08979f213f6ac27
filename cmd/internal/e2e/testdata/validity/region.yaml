scenario: v1
name: region
doc: A region is cut off for 6 s and then destroyed, and its users fail over.
seeds: {count: 3}
time: {warmup: 3s, run: 24s}
topology: {regions: [fra, nyc, tokyo]}
network: {matrix_rtt_ms: {fra-nyc: 100, nyc-tokyo: 200, fra-tokyo: 250}}
workload: {sessions: 60, weights: {tokyo: 1}, arrival: {rate: 50/s}, keys: {count: 5}, session: {failover: 300ms, failback: 5s}}
faults:
  - {at: 2s, for: 22s, do: net.isolate, on: tokyo}
  - {at: 8s, for: 16s, do: proc.wipe, on: tokyo}
assert:
  - {always: convergence}
  - {expect: recovery_point, le: 1s}
  - {measure: availability, every: 8s}
  - {measure: latency, kind: get, quantile: 50%, after: 10s}
