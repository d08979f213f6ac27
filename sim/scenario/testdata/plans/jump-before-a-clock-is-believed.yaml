# A node restarts, and its clock is set back before it has believed it. A later jump ahead is still a
# jump, from which no TTL may count.
plan: v1
seed: 1799530005501506
nodes: 3
start: members
for: 10.358738061s
gc_min_age: 10m0s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [0]
only: [2/32]
no_jitter: true
faults:
- {id: 1, at: 3.275466348s, for: 3.541635856s, do: net.isolate, on: [ap-northeast-1]}
- {id: 2, at: 3.275466348s, for: 976.562µs, do: proc.crash, on: [ap-northeast-1]}
- {id: 3, at: 7.275466348s, for: 3.083271713s, do: clock.step, by: -1h, on: [ap-northeast-1]}
- {id: 6, at: 9.526483264s, for: 559.049µs, do: clock.step, by: 24h, on: [ap-northeast-1]}
