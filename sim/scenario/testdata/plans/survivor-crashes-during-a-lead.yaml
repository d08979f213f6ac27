# A survivor reports a timestamp an hour ahead to a recovery, and crashes. The recovered cluster
# must not wait for that hour.
plan: v1
seed: 7792
nodes: 5
links: streams
start: members
for: 15.08780315s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [4]
only: [2/11]
faults:
- {id: 1, at: 3.14453096s, for: 6.924919079s, do: net.isolate, on: [ap-northeast-1]}
- {id: 2, at: 3.487304397s, for: 976.562µs, do: proc.crash, on: [ap-northeast-1]}
- {id: 3, at: 8.567057725s, for: 958.382µs, do: clock.step, by: 1h, on: [ap-northeast-1]}
- {id: 4, at: 4.41599806s, for: 2.843397ms, do: cluster.lose_majority, on: [us-east-1, eu-central-1]}
- {id: 7, at: 14.079618788s, for: 682.03µs, do: proc.crash_on_vote, on: [ap-northeast-1]}
