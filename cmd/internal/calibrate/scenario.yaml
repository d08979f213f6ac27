scenario: v1
name: calibrate
# The long warmup lets each region replace its initial lease grantors. Until it has, writes wait for other regions.
time: {warmup: 30s, run: 20s}
vary: {regions: [1, 2, 3]}
topology: {generate: {regions: "${regions}", nodes: 6}}
workload: {sessions: 100, arrival: {rate: 25/s}, keys: {count: 100000}, mix: {put: 100%}}
assert:
  - {always: convergence}
  - {always: no_lost_acked_write}
  - {expect: availability, ge: 99%}
