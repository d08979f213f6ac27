# One epoch removes two of three members, and admits a node that has just been wiped. That leaves no
# majority, so the operator has to recover the cluster.
plan: v1
seed: 14528
nodes: 3
start: members
for: 17s
max_batch_rows: 0
pace: 1s
sessions: 2
keys: 16
max_value: 1
only: []
faults:
- {id: 1, at: 4.410102928s, for: 6.486706138s, do: net.isolate, on: [us-east-1]}
- {id: 3, at: 5.34928191s, for: 890.217µs, do: clock.step, by: 1h, on: [us-east-1]}
- {id: 6, at: 5.304832243s, for: 734.202µs, do: proc.wipe, on: [ap-northeast-1]}
- {id: 4, at: 13.439323283s, for: 3s, do: proc.wipe, on: [ap-northeast-1]}
