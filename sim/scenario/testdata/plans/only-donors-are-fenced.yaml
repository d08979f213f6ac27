# Only fenced members have some trimmed rows. No snapshot may hold up their removal.
plan: v1
seed: 11107
start: members
for: 15.385814263s
pace: 300ms
sessions: 2
keys: 16
max_value: 100
faults:
- {id: 3, for: 3.178650383s, do: member.join, on: [us-east-2]}
- {id: 2, at: 3.044611993s, for: 11.34120227s, do: clock.step, by: 1h, on: [us-east-1, us-east-2]}
- {id: 1, at: 3.442911146s, for: 7.771290744s, do: net.isolate, on: [us-east-1, us-east-2]}
