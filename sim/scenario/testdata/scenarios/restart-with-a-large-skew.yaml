# The clock is ahead by less than the maximum skew. The node must not wait for it after the restart.
scenario: v1
name: restart-with-a-large-skew
time: {run: 15s}
topology: {regions: [{id: a, at: [50, 8]}]}
store: {max_skew: 1m}
workload: {sessions: 4, arrival: {rate: 10/s}, keys: {count: 10}}
faults:
  - {at: 3s, for: 1s, do: clock.step, by: 50s, on: all}
  - {at: 5s, for: 1s, do: proc.crash, on: all}
assert: [{always: contract}, {always: convergence}, {always: no_lost_acked_write}]
