# One node of a region is forgotten, and then the other two. Two of them do not learn of that, and keep
# granting each other leases, as any region does that is removed unawares.
plan: v1
seed: 1799910040781
nodes: 5
start: members
for: 9.150272321s
pace: 3s
sessions: 2
keys: 16
max_value: 1
absent: [3]
only: []
faults:
- {id: 3, at: 7.903723811s, for: 514.498µs, do: disk.full, on: [us-east-2]}
- {id: 1, at: 2.154657654s, for: 1ms, do: member.forget, on: [us-east-3], by: [eu-central-1]}
- {id: 4, at: 2.43592959s, for: 6.602669191s, do: net.epoch_loss, p: 100%, from: [eu-central-1, us-east-3], to: [us-east-1, us-east-2]}
- {id: 5, at: 2.43592959s, for: 1ms, do: member.forget, on: [us-east-2], by: [eu-central-1]}
- {id: 2, at: 5.023104869s, for: 1ms, do: member.forget, on: [us-east-1], by: [eu-central-1]}
