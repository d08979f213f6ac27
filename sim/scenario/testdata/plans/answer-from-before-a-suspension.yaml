# A clock probe that was answered before a suspension served as a witness after it, so timestamps were behind.
plan: v1
seed: 1799530017400016
for: 11.274432566s
strategy: push-pull
max_batch_rows: 0
max_value: 1
noise_seed: 2654496563651109040
absent: [4, 5]
only: [9/67, 9/70]
no_jitter: true
faults:
- {id: 103079215104, at: 1.148877769s, for: 4.200242368s, do: proc.suspend, on: [us-east-1]}
- {id: 68719476737, at: 4.662730051s, for: 1.768456338s, do: net.clog, on: [us-west-1]}
- {id: 103079215105, at: 5.733037748s, for: 4.776529474s, do: proc.suspend, on: [us-east-1]}
