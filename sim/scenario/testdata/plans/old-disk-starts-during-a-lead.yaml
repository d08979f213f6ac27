# A disk is rolled back to a time before its clock was corrected, and its node starts behind a cut.
# It cannot know how far the lead has taken the others, but its writes must still converge.
plan: v1
seed: 1799530002000419
nodes: 3
start: members
for: 32s
pace: 50ms
sessions: 2
keys: 16
max_value: 100
faults:
- {id: 6, at: 3.035107851s, for: 5.108438508s, do: net.epoch_loss, p: 100%, on: [eu-central-1, ap-northeast-1]}
- {id: 1, at: 3.856519288s, for: 6.776010344s, do: net.isolate, on: [ap-northeast-1]}
- {id: 2, at: 7.223997068s, for: 6.927568056s, do: clock.step, by: 1h, on: [ap-northeast-1]}
- {id: 7, at: 8.210081325s, for: 4.302112814s, do: proc.wipe, on: [us-east-1]}
- {id: 3, at: 9.406287108s, for: 6.956615267s, do: proc.restore, on: [ap-northeast-1]}
- {id: 4, at: 16.493119283s, for: 6.555091214s, do: net.isolate, on: [ap-northeast-1]}
