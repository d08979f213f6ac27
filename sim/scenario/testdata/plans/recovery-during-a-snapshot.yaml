# A snapshot waits for a removal that the lost majority left undecided, so the recovery must not
# wait for that snapshot.
plan: v1
seed: 30433
nodes: 4
start: members
for: 8.984357007s
max_log_rows: 1
max_batch_rows: 1
pace: 300ms
sessions: 2
keys: 16
max_value: 100
only: [5/17, 5/18, 5/21, 5/22, 5/23, 5/24, 5/25, 5/26, 5/27, 5/28, 5/29]
faults:
- {id: 3, at: 4.257021093s, for: 1ms, do: member.forget, on: [us-west-1], by: [us-east-1]}
- {id: 4, at: 4.315816297s, for: 3.924804678s, do: net.cut, from: [us-east-1, ap-northeast-1], to: [eu-central-1, us-west-1]}
- {id: 2, at: 6.805290671s, for: 2.179066336s, do: cluster.lose_majority, on: [us-east-1, ap-northeast-1]}
