# The clock of us-east-2 is an hour ahead for a moment before that node has finished its first
# snapshot, and eu-west is then lost. The recovery waits for that snapshot, so the node must
# continue it.
scenario: v1
name: survivor-with-a-lead-needs-a-snapshot
seeds: 6
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
time: {run: 24s, formed: true}
store: {gc_min_age: 500ms, gc_step: 1s}
workload: {sessions: 3, arrival: {rate: 5/s}}
faults:
  - {at: 1s, for: 20s, do: net.snapshot_loss, p: 100%}
  - {at: 2s, do: member.join, on: us-east-2}
  - {at: 5s, for: 10s, do: net.isolate, on: us-east-2}
  - {at: 11s, for: 2s, do: clock.step, by: 1h, on: us-east-2}
  - {at: 17s, for: 1s, do: cluster.lose_majority, on: eu-west}
assert: {always: contract}
