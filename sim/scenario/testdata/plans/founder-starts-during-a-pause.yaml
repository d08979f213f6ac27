# The founder restarts while its machine is paused, so its wait for peers begins only when the pause ends.
# The check of availability must count that wait from the node's first step.
plan: v1
seed: 1799910000275
links: streams
for: 12.064035896s
max_batch_rows: 0
max_value: 1
absent: [0, 3, 4, 5]
only: []
no_jitter: true
faults:
- {id: 73014444032, at: 13.270029ms, for: 5.048761735s, do: net.half_open, from: [ap-northeast-1], to: [eu-central-1]}
- {id: 4294967297, at: 4.384692545s, for: 6.083748272s, do: proc.pause, on: [eu-central-1]}
- {id: 4611686018427387904, at: 4.507766017s, for: 647.931µs, do: proc.crash, on: [eu-central-1]}
