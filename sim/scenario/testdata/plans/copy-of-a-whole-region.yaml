# The only member of us-east is suspended, and a copy of it acknowledges a write for the region. The original
# wakes and grants its own lease, so it cannot be required to show that write.
plan: v1
seed: 1799805040125
for: 5.245859292s
max_log_rows: 1
max_batch_rows: 1
absent: [1]
only: [0/31, 4/22]
faults:
- {id: 103079215104, at: 1.495060786s, for: 3.083310332s, do: proc.suspend, on: [us-east-1, eu-central-1, us-west-1]}
- {id: 111669149696, at: 1.575983669s, for: 3.669875623s, do: proc.clone, on: [us-east-1]}
