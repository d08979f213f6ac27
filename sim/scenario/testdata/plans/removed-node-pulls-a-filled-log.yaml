# us-east-1 has missed its removal, and pulls a row that stands in for a write which that epoch has
# discarded. It must not count the write as one that it has.
plan: v1
seed: 15204
nodes: 5
start: members
for: 22.916625309s
pace: 1s
sessions: 2
keys: 16
max_value: 1
noise_seed: 9864291373391112558
only: [1/0, 3/5, 3/7, 3/11]
faults:
- {id: 5, for: 10.835854238s, do: disk.full, on: [us-east-1, ap-northeast-1, eu-central-2]}
- {id: 1, at: 3.289893773s, for: 8.733202072s, do: net.isolate, on: [eu-central-1, us-east-2]}
- {id: 2, at: 7.289893773s, for: 11.378174994s, do: clock.step, by: 1h, on: [eu-central-1, us-east-2]}
- {id: 11, at: 12.660704864s, for: 98.890816ms, do: proc.wipe, on: [us-east-2]}
- {id: 6, at: 21.892342224s, for: 204.856616ms, do: net.epoch_loss, p: 100%, from: [eu-central-2], to: [us-east-1]}
- {id: 7, at: 19.638919441s, for: 1ms, do: member.forget, on: [us-east-1], by: [eu-central-2]}
- {id: 8, at: 19.638919441s, for: 2.199512639s, do: net.isolate, on: [us-east-1]}
