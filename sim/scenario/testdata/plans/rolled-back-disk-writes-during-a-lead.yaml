# A rolled-back disk put a write below resolved timestamps, and the checker expected the staleness to count it.
plan: v1
seed: 1799565910010431
nodes: 3
start: members
for: 27.538598722s
gc_min_age: 10m0s
pace: 1s
sessions: 2
keys: 16
max_value: 1
only: [0/25]
no_jitter: true
faults:
- {id: 1, at: 3.836277671s, for: 4.452428973s, do: net.isolate, on: [eu-central-1]}
- {id: 2, at: 3.836277671s, for: 1.290492388s, do: clock.step, by: 24h, on: [eu-central-1]}
- {id: 3, at: 7.272416799s, for: 11.281727972s, do: proc.restore, on: [us-east-1]}
- {id: 8, at: 16.949390476s, for: 9.589208246s, do: net.isolate, on: [us-east-1]}
