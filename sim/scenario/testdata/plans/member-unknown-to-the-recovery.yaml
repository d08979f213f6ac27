# The only survivor has missed the admission of eu-central-1, and recovers the cluster without it. The writes
# of that node stay in the old cluster, so the new one need not have them.
plan: v1
seed: 1799805271298
nodes: 4
links: streams
start: members
for: 10.155401837s
gc_min_age: 10m0s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [5/20]
no_jitter: true
faults:
- {id: 6, at: 3.016097699s, for: 1ms, do: member.forget, on: [eu-central-1], by: [ap-northeast-1]}
- {id: 5, at: 3.92681628s, for: 6.228585557s, do: net.isolate, on: [us-east-2]}
- {id: 1, at: 5.843602785s, for: 727.494µs, do: cluster.lose_majority, on: [us-east-1, ap-northeast-1]}
