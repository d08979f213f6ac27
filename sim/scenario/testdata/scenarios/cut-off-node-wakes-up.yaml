# fra sleeps for ten minutes behind a partition. Its system reports the suspension, so fra needs no
# peer to confirm the new time, and accepts writes with a TTL at once.
scenario: v1
name: cut-off-node-wakes-up
seeds: 2
topology: {regions: [fra, nyc, tokyo]}
time: {run: 11m}
workload:
  - {until: 9s, sessions: 3, place: by-node, arrival: {rate: 9/s}, keys: {count: 30}, values: {ttl: 1m}, mix: {put: 100%}}
  - {from: 10m11s, sessions: 3, place: by-node, arrival: {rate: 9/s}, keys: {count: 30}, values: {ttl: 10s}, mix: {get: 60%, put: 40%}}
faults:
  - {at: 5s, for: 10m35s, do: net.isolate, on: fra}
  - {at: 10s, for: 10m, do: proc.suspend, on: fra}
assert:
  - {always: contract}
  - {always: hlc_bounded}
  - {expect: availability, on: fra, after: 10m11s, ge: 100%}
