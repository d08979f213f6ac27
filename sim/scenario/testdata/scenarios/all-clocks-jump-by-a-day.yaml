# Every clock gains a day, and is corrected six seconds later. The timestamps stay ahead, which must
# neither stop nor delay any write.
scenario: v1
name: all-clocks-jump-by-a-day
seeds: 2
topology: {regions: [fra, nyc, tokyo]}
time: {run: 30s}
workload: {sessions: 9, arrival: {rate: 30/s}, keys: {count: 30}, mix: {get: 40%, put: 60%}}
faults: [{at: 8s, for: 6s, do: clock.step, by: 24h, on: all}]
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, after: 15s, ge: 100%}
  - {expect: propagation, quantile: 100%, le: 1s}
