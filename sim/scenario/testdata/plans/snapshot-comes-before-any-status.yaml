# A new node gets its snapshot from a member with a full disk, before any status has told it of an
# earlier lead. It must not take that member's resolved timestamp for a date.
plan: v1
seed: 1799530004502342
start: members
for: 28.382255744s
gc_min_age: 10m0s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [4/39, 5/20, 5/61]
faults:
- {id: 1, at: 4.138821018s, for: 6.925502335s, do: net.isolate, on: [eu-central-1]}
- {id: 2, at: 7.863401106s, for: 9.677162197s, do: clock.step, by: 6.128591962s, on: [eu-central-1]}
- {id: 3, at: 8.327729136s, for: 102.114665ms, do: cluster.lose_majority, on: [us-east-1, ap-northeast-1, us-west-1]}
- {id: 6, at: 17.815041379s, for: 10.567214365s, do: disk.full, on: [us-east-1]}
- {id: 4, at: 26.275982091s, for: 1ms, do: member.forget, on: [us-east-2], by: [sa-east-1]}
