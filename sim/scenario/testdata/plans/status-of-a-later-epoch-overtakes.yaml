# An overtaken status made a node act on the stable timestamp of an epoch that it did not know.
plan: v1
seed: 1799562684009785
nodes: 3
start: members
for: 5.05735376s
max_log_rows: 0
max_batch_rows: 0
pace: 3s
sessions: 2
keys: 16
max_value: 1
only: []
faults:
- {id: 3, at: 4.340937196s, for: 969.44µs, do: net.epoch_loss, p: 100%, from: [eu-central-1], to: [ap-northeast-1]}
- {id: 4, at: 3.071939527s, for: 1ms, do: member.forget, on: [us-east-1], by: [eu-central-1]}
- {id: 5, at: 3.071939527s, for: 1.805911452s, do: net.isolate, on: [us-east-1]}
- {id: 8, at: 3.187095803s, for: 1ms, do: member.forget, on: [ap-northeast-1], by: [eu-central-1]}
