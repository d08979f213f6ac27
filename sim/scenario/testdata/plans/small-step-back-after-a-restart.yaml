# A node restarts, and waits for its clock to pass its earlier timestamps. A small step back then takes the clock below them again.
# The node has begun to accept writes, and must continue to.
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
