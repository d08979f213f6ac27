# A newcomer announces the old cluster to another one just before both join the recovered cluster.
plan: v1
seed: 104137
nodes: 5
start: members
for: 10.6360492s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [0, 2]
only: []
no_jitter: true
faults:
- {id: 3, at: 6.032261763s, for: 2.924583932s, do: cluster.lose_majority, on: [eu-central-1, us-west-1]}
