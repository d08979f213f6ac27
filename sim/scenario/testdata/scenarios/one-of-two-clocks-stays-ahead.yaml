# One of two clocks is an hour ahead for 25 minutes, which is far longer than gc_min_age. Its node
# takes every value for expired, but neither node may collect one before its true expiration.
scenario: v1
name: one-of-two-clocks-stays-ahead
seeds: 1
topology: {regions: [fra, nyc]}
time: {run: 27m}
store: {gc_min_age: 10s, gc_step: 5s}
workload: {sessions: 2, place: by-node, arrival: {rate: 30/min}, keys: {count: 400}, values: {ttl: uniform(1m..40m)}, mix: {get: 50%, put: 50%}}
faults:
  - {at: 58s, for: 4s, do: proc.stop, on: fra}
  - {at: 1m, for: 25m, do: clock.step, by: 1h, on: fra}
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: hlc_bounded.violated, on: nyc, after: 2m, ge: 100%}
  - {expect: event.entries_collected, after: 2m, within: 24m, ge: 1}
  - {expect: availability, on: nyc, ge: 100%}
