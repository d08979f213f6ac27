# A node that has just joined reports to a recovery, and then learns that it needs a snapshot. The next
# ballot waits for that snapshot, so the report must not hold it up.
plan: v1
seed: 1799840003089
nodes: 4
links: streams
start: members
for: 17.421813203s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [1/4, 5/0, 5/4]
faults:
- {id: 1, at: 3.326176374s, for: 9.080550721s, do: net.isolate, on: [us-east-2]}
- {id: 7, at: 3.495054006s, for: 638.609µs, do: member.leave, on: [us-east-3]}
- {id: 3, at: 13.976432105s, for: 662.703µs, do: cluster.lose_majority, on: [us-east-2, us-east-4]}
