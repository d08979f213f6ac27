# A crash lost an unsynced write that was stamped an hour ahead, and its bookmark counted as behind instead of lost.
plan: v1
seed: 1799530017302996
nodes: 4
links: streams
start: members
for: 11.830947477s
sync_interval: 93.035533ms
max_batch_rows: 0
pace: 1s
sessions: 2
keys: 16
max_value: 1
noise_seed: 15267477851751322952
absent: [1, 3]
only: [4/11]
no_jitter: true
faults:
- {id: 5, at: 8.936737849s, for: 2.894209627s, do: proc.crash, on: [us-east-3]}
- {id: 8, at: 11.006963552s, for: 337.71642ms, do: clock.step, by: 1h, on: [us-east-1]}
- {id: 9, at: 11.251122794s, for: 730.915µs, do: proc.crash, on: [us-east-1]}
