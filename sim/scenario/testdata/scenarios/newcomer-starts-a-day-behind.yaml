# A machine joins while its clock is still a day behind. The correction of that clock is no time
# that has passed, so it must not put any timestamp ahead.
scenario: v1
name: newcomer-starts-a-day-behind
seeds: 2
topology: {regions: [fra, nyc]}
time: {run: 45s}
workload: {sessions: 8, arrival: {rate: 20/s}, keys: {count: 30}, mix: {get: 40%, put: 60%}}
faults:
  - {at: 0s, for: 18s, do: clock.step, by: -24h, on: nyc}
  - {at: 4s, do: member.join, on: nyc}
assert:
  - {always: contract}
  - {always: hlc_bounded}
  - {expect: availability, on: nyc, after: 35s, ge: 100%}
