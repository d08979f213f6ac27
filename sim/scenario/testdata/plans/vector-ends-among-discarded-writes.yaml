# us-east-1 has pulled only the copy that stands for a discarded write, when the one member with the
# surviving write after it is removed too. Its version vector must not stay above the new cutoff.
plan: v1
seed: 1799805201336
start: members
for: 19.334960909s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [0/56, 4/48, 4/53, 4/55]
faults:
- {id: 2, at: 5.795499389s, for: 7.191345021s, do: cluster.lose_majority, on: [eu-central-1, us-west-1, us-east-2]}
- {id: 3, at: 14.551058914s, for: 736.938µs, do: proc.crash, on: [sa-east-1]}
- {id: 4, at: 14.173647302s, for: 1ms, do: member.forget, on: [sa-east-1], by: [us-east-1]}
- {id: 6, at: 15.607080825s, for: 753.214746ms, do: net.isolate, on: [us-east-2]}
- {id: 7, at: 15.442371523s, for: 1ms, do: member.forget, on: [us-east-2], by: [ap-northeast-1]}
