# The only member with some trimmed rows loses its disk during the snapshot, and is replaced.
plan: v1
seed: 1
nodes: 3
start: members
for: 20s
max_value: 100
max_log_rows: 8
faults:
- {id: 1, at: 3s, for: 8s, do: net.isolate, on: [us-east-1]}
- {id: 2, at: 10s, for: 6s, do: net.snapshot_loss, p: 100%}
- {id: 3, at: 15.5s, for: 1s, do: proc.wipe, on: [us-east-1]}
