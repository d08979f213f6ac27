# A copy of a suspended node runs, and stops. The statuses that a peer still sends on its stream to the
# copy must not reach the original.
plan: v1
seed: 1799530005300113
for: 2.434025754s
max_log_rows: 1
max_batch_rows: 1
absent: [3]
only: [2/8, 2/14]
faults:
- {id: 103079215104, at: 437.336942ms, for: 1.996688812s, do: proc.suspend, on: [us-east-1]}
- {id: 111669149696, at: 779.90532ms, for: 1.654120434s, do: proc.clone, on: [us-east-1]}
