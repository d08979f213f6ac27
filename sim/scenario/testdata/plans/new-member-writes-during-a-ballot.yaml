# A node that had missed the end of an ordinary removal rejected the writes of the next member.
plan: v1
seed: 1799562684004013
start: members
for: 10.008603513s
gc_min_age: 10m0s
pace: 1s
sessions: 2
keys: 16
max_value: 1
absent: [1, 2]
only: [0/5]
no_jitter: true
faults:
- {id: 1, at: 2.128254341s, for: 1ms, do: member.forget, on: [us-east-1], by: [us-east-3]}
- {id: 4, at: 2.920627042s, for: 7.087976471s, do: net.epoch_loss, p: 100%, from: [us-east-1, us-east-3, eu-central-3], to: [eu-central-2]}
