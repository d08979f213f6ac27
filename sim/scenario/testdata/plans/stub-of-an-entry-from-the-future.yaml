# A fenced node has overwritten the keys of a removed origin with entries from the future, and a newcomer lacks the rows of both.
# The newcomer cannot fill the stubs in the fenced node's own batch. It must get that batch in full, or it never reports for the removal.
plan: v1
seed: 1799414908094085
nodes: 5
start: members
for: 18.717308878s
max_log_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 100
only: [0/4, 0/12, 0/16, 0/17, 2/6, 2/8, 2/13, 2/31, 2/33, 2/37, 2/38, 2/48, 2/49, 2/50, 2/54, 2/55, 2/56, 2/59, 5/3, 5/4, 5/30, 5/33, 5/34, 5/39, 5/40, 5/41]
faults:
- {id: 5, for: 11.114415534s, do: disk.full, on: [eu-central-1, us-east-2, eu-central-2]}
- {id: 7, at: 312.05226ms, for: 616.52µs, do: member.leave, on: [us-east-2]}
- {id: 3, at: 2.67170267s, for: 1ms, do: member.forget, on: [us-east-1], by: [eu-central-1]}
- {id: 8, at: 2.707665896s, for: 793.284861ms, do: proc.pause, on: [ap-northeast-1, us-east-2]}
- {id: 4, at: 5.115486686s, for: 1ms, do: member.forget, on: [ap-northeast-1], by: [eu-central-1]}
- {id: 1, at: 6.551591764s, for: 10.408087794s, do: net.isolate, on: [ap-northeast-1, us-east-2]}
- {id: 2, at: 12.134450321s, for: 5.582858557s, do: clock.step, by: 1h, on: [ap-northeast-1, us-east-2]}
