# The clock of fra gains an hour behind a partition, so nobody confirms or contradicts it. Until the
# jump is undone, fra must refuse writes with a TTL, which would last an hour too long, and accept
# all others.
scenario: v1
name: cut-off-clock-jumps-under-ttls
seeds: 2
topology: {regions: [fra, nyc, tokyo]}
time: {run: 70s}
workload:
  - {name: lasting, sessions: 3, place: by-node, arrival: {rate: 9/s}, keys: {count: 200}, mix: {get: 30%, put: 70%}}
  - {name: expiring, sessions: 3, place: by-node, arrival: {rate: 9/s}, keys: {count: 200}, values: {ttl: 10s}, mix: {put: 100%}}
faults:
  - {at: 2s, for: 48s, do: net.isolate, on: fra}
  - {at: 25s, for: 15s, do: clock.step, by: 1h, on: fra}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, workload: lasting, on: fra, after: 30s, ge: 100%}
  - {expect: availability, workload: expiring, on: fra, after: 26s, within: 13s, le: 0%}
  - {expect: availability, workload: expiring, on: fra, after: 41s, ge: 100%}
  - {expect: availability, on: all_but(fra), ge: 100%}
