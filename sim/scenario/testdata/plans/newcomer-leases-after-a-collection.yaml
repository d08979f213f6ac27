# The grantor had collected all origins, so a newcomer got a lease before it knew that it needed a snapshot.
plan: v1
seed: 1799562684011536
nodes: 3
links: streams
start: members
for: 9.282155417s
max_log_rows: 0
max_batch_rows: 0
pace: 3s
sessions: 2
keys: 16
max_value: 1
only: [4/0]
faults:
- {id: 1, at: 7.758056496s, for: 387.811469ms, do: net.epoch_loss, p: 100%, from: [us-east-2], to: [us-east-1]}
- {id: 2, at: 5.04337621s, for: 1ms, do: member.forget, on: [us-east-1], by: [us-east-2]}
- {id: 3, at: 5.04337621s, for: 2.623039799s, do: net.isolate, on: [us-east-1]}
- {id: 6, at: 8.590938945s, for: 3.65723ms, do: clock.step, by: 1h, on: [us-east-1, us-east-2, us-east-3]}
- {id: 4, at: 5.829426272s, for: 2.235696414s, do: member.leave, on: [us-east-3]}
