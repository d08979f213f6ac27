# A node writes TTLs behind a partition. Its clock then gains an hour while it is down, and it is
# removed for that. The earlier writes had the right time, so they must not expire early.
scenario: v1
name: ttl-written-before-a-downtime
seeds: 10
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 1}]}
time: {run: 60s, formed: true}
workload: {sessions: 3, arrival: 3/s, keys: 1000, values: {ttl: 2h}, mix: {put: 100%}}
faults:
  - {at: 2s, for: 43s, do: net.partition, groups: [[eu-west], [us-east]]}
  - {at: 20s, for: 2s, do: proc.crash, on: eu-west-1}
  - {at: 21s, for: 19s, do: clock.step, by: 1h, on: eu-west-1}
assert: [{always: contract}, {expect: event.clock_ahead, ge: 1}]
