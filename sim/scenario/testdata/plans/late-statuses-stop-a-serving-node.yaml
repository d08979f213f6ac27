# A restarted member of a cluster of two has compared its clock with the other, and serves. The first
# statuses of three newcomers then arrive five seconds late, and must not make it wait again.
plan: v1
seed: 1799620030063
for: 4.993570011s
max_batch_rows: 0
max_value: 1
absent: [0]
only: []
no_jitter: true
faults:
- {id: 68719476736, at: 107.162839ms, for: 4.886407172s, do: net.clog, on: [ap-northeast-1, eu-central-2, ap-northeast-2]}
- {id: 0, at: 310.053757ms, for: 665.052µs, do: proc.crash, on: [us-east-2]}
