# All clocks are 40 s ahead for a while. One node gains an hour while it is down, writes TTLs behind
# a partition, and is removed. Their correction must not trust the other members' timestamps.
scenario: v1
name: ttl-written-after-a-downtime
seeds: 3
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 1}]}
time: {run: 70s, formed: true}
workload: {sessions: 3, arrival: 3/s, keys: 1000, values: {ttl: 2h}, mix: {put: 100%}}
faults:
  - {at: 1s, for: 15s, do: clock.step, by: 40s, on: all}
  - {at: 15s, for: 45s, do: net.partition, groups: [[eu-west], [us-east]]}
  - {at: 17s, for: 2s, do: proc.crash, on: eu-west-1}
  - {at: 18s, for: 22s, do: clock.step, by: 1h, on: eu-west-1}
assert: [{always: contract}, {expect: event.clock_ahead, ge: 1}]
