# An unreported suspension hid the correction of a clock, and the checker expected the node to notice.
plan: v1
seed: 1799562684004892
links: streams
start: members
for: 9.27402825s
gc_min_age: 10m0s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [2, 3, 4, 5]
only: [1/29]
no_jitter: true
faults:
- {id: 1, at: 4.330339831s, for: 328.324322ms, do: clock.step, by: 2.150672947s, on: [eu-central-1]}
- {id: 9, at: 4.637197805s, for: 3.896155818s, do: proc.pause, on: [eu-central-1]}
- {id: 2, at: 5.01299502s, for: 2.182058534s, do: proc.suspend, on: [eu-central-1]}
