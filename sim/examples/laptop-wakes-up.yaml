scenario: v1
name: laptop-wakes-up
# Connections are dead: https://github.com/MervinPraison/PraisonAI/issues/4767, https://github.com/leapmux/leapmux/issues/403
# The clock is late: https://github.com/QubesOS/qubes-issues/issues/3489
doc: >
  A laptop sleeps for 20 s, and its clock is as late for some seconds after it wakes up. Its leases
  have expired. Does it answer as if no time had passed?
seeds: {from: 1, count: 2}
time: {run: 50s}
noise: true
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 20, arrival: {rate: 100/s}, keys: {count: 50}}
faults:
  - {at: 10s, for: 20s, do: proc.suspend, on: "node:a-2"}
  - {at: 25s, for: 10s, do: clock.step, on: "node:a-2", by: -20s}
assert:
  - {always: contract}
  - {always: region_read_your_writes}
  - {always: no_lost_acked_write}
  - {expect: availability, on: all_but(a-2), ge: 99%}
  - {expect: availability, on: a-2, after: 40s, ge: 99%}
