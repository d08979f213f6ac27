# A node writes a TTL while its clock is an hour ahead, and is removed. The correction of that TTL
# must not trust the timestamps of the other member, whose clock had been 47 s ahead.
plan: v1
seed: 1799148584782
nodes: 3
links: streams
start: members
for: 18.876316695s
gc_min_age: 10m0s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [1]
only: [0/60, 2/6, 3/13]
no_jitter: true
faults:
- {id: 3, at: 17.890777466s, for: 492.769614ms, do: clock.step, by: 1h, on: [us-east-1]}
- {id: 2, at: 3.873195133s, for: 976.562µs, do: proc.crash, on: [us-east-1]}
- {id: 8, at: 4.111785066s, for: 636.489µs, do: clock.step, by: 47.131856737s, on: [ap-northeast-1]}
