# A member whose clock is an hour ahead vouches for the only other one. That claim is still ahead when a node
# joins in another region and writes. The wrong clock excuses it.
plan: v1
seed: 1799610022736
nodes: 3
start: members
for: 17.254296994s
gc_min_age: 10m0s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [1/55]
no_jitter: true
faults:
- {id: 3, at: 3.103794838s, for: 1ms, do: member.forget, on: [eu-central-1], by: [us-east-1]}
- {id: 4, at: 3.254059645s, for: 7.12889521s, do: net.isolate, on: [eu-central-1]}
- {id: 2, at: 7.818310459s, for: 9.435986535s, do: clock.step, by: 1h, on: [us-east-1]}
