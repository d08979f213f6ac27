# ap-northeast-1 is late after a wrong clock, and tries a detour through a node that has just been paused. It
# must return to the writer once that pull has timed out.
plan: v1
seed: 1799815260943
start: members
for: 24.535985148s
pace: 300ms
sessions: 2
keys: 16
max_value: 100
only: [0/27, 0/44, 0/45, 0/52, 0/56, 1/17, 1/18, 1/20, 1/22, 1/25, 1/26, 1/28, 1/30, 1/31, 1/32, 1/34, 1/35, 1/37, 1/40, 1/42, 1/43, 1/44, 1/45, 1/46, 1/47, 1/48, 1/49, 1/50, 1/51, 1/52, 1/55, 1/56, 1/57, 1/58, 1/59, 1/60, 1/61, 1/62, 1/63, 1/64, 1/65, 1/66, 1/67, 1/68, 6/24, 6/25, 6/26, 6/27, 6/32, 6/33, 6/38, 6/39, 6/42, 6/43, 6/50, 6/51, 6/52, 6/53, 6/66, 6/67, 7/24, 7/25]
faults:
- {id: 3, for: 20.063054927s, do: member.join, on: [us-east-2]}
- {id: 2, at: 5.260604554s, for: 14.771551242s, do: clock.step, by: -1h, on: [ap-northeast-1, us-east-2]}
- {id: 1, at: 5.345122984s, for: 13.283350939s, do: net.isolate, on: [ap-northeast-1, us-east-2]}
- {id: 4, at: 20.599107615s, for: 3.85847135s, do: proc.pause, on: [us-east-1, us-west-1]}
