# A node restarts with its clock behind its earlier timestamps. Just after the clock has passed
# them, a small step back takes it below them again.
plan: v1
seed: 1799414908001991
for: 2.370071554s
max_batch_rows: 0
max_value: 1
only: []
faults:
- {id: 150323855360, for: 0s, do: cluster.init, on: [eu-central-2]}
- {id: 55834574848, at: 1.39654071s, for: 11.752521ms, do: disk.fsync_fail, on: [us-east-2]}
- {id: 30064771072, at: 1.869435653s, for: 793.766µs, do: clock.nudge, by: -103.116168ms, on: [us-east-2]}
