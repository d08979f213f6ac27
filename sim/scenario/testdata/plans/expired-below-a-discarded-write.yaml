# A node collects an expired value. A newer write of that key was lost with its node, which must not
# make the collection look like a loss.
plan: v1
seed: 102131
nodes: 4
links: streams
start: members
for: 13.73045051s
max_log_rows: 0
max_batch_rows: 0
pace: 1s
sessions: 2
keys: 16
max_value: 1
only: [0/11, 1/0, 1/10, 2/3]
no_jitter: true
faults:
- {id: 1, at: 3.193834287s, for: 548.392µs, do: cluster.lose_majority, on: [ap-northeast-1]}
- {id: 2, at: 7.82980488s, for: 5.40064563s, do: proc.crash, on: [eu-central-1]}
- {id: 3, at: 11.98012287s, for: 1ms, do: member.forget, on: [eu-central-1], by: [us-east-2]}
