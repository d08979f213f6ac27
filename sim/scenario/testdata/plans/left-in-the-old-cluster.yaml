# A node misses both its removal and the recovery of its cluster, so the operator has to wipe it.
plan: v1
seed: 41070
nodes: 4
start: members
for: 7.976414538s
max_log_rows: 16
pace: 300ms
sessions: 2
keys: 16
max_value: 100
absent: [0]
only: []
faults:
- {id: 3, at: 4.245662794s, for: 3.730751744s, do: net.isolate, on: [eu-central-1]}
- {id: 4, at: 4.976457311s, for: 1ms, do: member.forget, on: [eu-central-1], by: [us-west-1]}
- {id: 2, at: 6.043234661s, for: 256.574805ms, do: cluster.lose_majority, on: [us-east-1, ap-northeast-1]}
