# One step removed the last peer and admitted another. The checker missed the cluster of one, which believes its clock.
plan: v1
seed: 1799565910010278
nodes: 4
links: streams
start: members
for: 19.07361192s
sync_interval: 1ns
gc_min_age: 10m0s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
noise_seed: 1950910989016909790
only: [2/60, 2/61, 5/8, 5/13]
faults:
- {id: 1, at: 3.189994124s, for: 10.932453032s, do: net.isolate, on: [ap-northeast-1, us-east-2]}
- {id: 3, at: 3.531401568s, for: 1ms, do: member.forget, on: [us-east-1, us-east-2], by: [ap-northeast-1]}
- {id: 2, at: 17.292942213s, for: 1.443278298s, do: clock.step, by: -32.094394674s, on: [ap-northeast-1, us-east-2]}
- {id: 7, at: 12.776842454s, for: 599.268µs, do: member.leave, on: [eu-central-1]}
