# All clocks are ahead for a moment, and the nodes keep to that time. Two of them restart, and so keep
# to it for longer.
plan: v1
seed: 1799530004001819
nodes: 4
start: members
for: 37.067921565s
max_log_rows: 4
max_batch_rows: 4
pace: 300ms
sessions: 2
keys: 16
max_value: 100
only: [0/62, 0/63, 0/110, 0/111, 1/0, 1/1, 1/2, 1/3, 1/14, 1/15, 2/2, 2/3, 2/4, 2/5, 2/8, 2/9, 2/20, 2/21, 2/22, 2/23, 2/24, 2/25, 2/32, 2/33, 2/34, 2/35, 2/36, 2/37, 2/38, 2/39, 2/40, 2/41, 2/42, 2/43, 2/50, 2/51, 2/52, 2/53, 2/54, 2/55, 2/56, 2/57, 2/58, 2/74, 2/75, 2/76, 2/110, 2/111, 2/112, 2/113, 2/114, 2/115]
faults:
- {id: 15, at: 7.799769262s, for: 1.407841852s, do: clock.step, by: 23.354541678s, on: [us-east-1, eu-central-1, ap-northeast-1, us-east-2]}
- {id: 3, at: 22.542232654s, for: 66.086044ms, do: proc.crash, on: [ap-northeast-1, us-east-2]}
