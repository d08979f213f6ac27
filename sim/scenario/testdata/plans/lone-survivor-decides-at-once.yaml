# The only survivor receives a write and decides its recovery in the same step. It does have that write,
# although no read view has shown it yet.
plan: v1
seed: 1799805190228
nodes: 3
links: streams
start: members
for: 9.182870775s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [1]
only: [0/14, 0/18]
no_jitter: true
faults:
- {id: 3, at: 3.884413836s, for: 5.298456939s, do: proc.pause, on: [us-east-3]}
- {id: 1, at: 6.921286962s, for: 933.241µs, do: cluster.lose_majority, on: [us-east-1]}
