# eu-central-1 is the only grantor of its region when it leaves, so the ballot needs its consent. Its
# repeated request must not make the proposer go on without its promise.
plan: v1
seed: 1799805231034
start: members
for: 9.781202633s
max_log_rows: 24
pace: 300ms
sessions: 2
keys: 16
max_value: 100
only: [0/6, 0/7, 0/10, 0/23, 1/5, 1/6, 1/8, 1/9, 1/14, 2/15, 2/16, 2/17, 2/18, 2/19, 2/20, 2/21, 2/23, 2/24, 2/27, 2/30, 3/1, 3/3, 3/5, 3/8, 3/9, 3/10, 3/11, 3/12, 3/13, 3/14, 3/15, 3/16, 3/22, 3/23, 3/26, 4/9, 4/10, 4/11, 4/12, 4/29, 4/30, 5/0, 5/1, 5/2, 5/3, 5/8, 5/9, 5/16, 5/17, 5/18, 5/19, 5/20, 5/21, 5/22, 5/23, 5/24, 5/25, 6/5, 6/6, 6/9, 6/10, 6/11, 6/12, 6/13, 6/14, 6/23, 6/24, 7/4, 7/5, 7/6, 7/7, 7/10, 7/11, 7/12, 7/13, 7/20, 7/21, 7/22, 7/23, 7/26, 7/27]
faults:
- {id: 1, at: 5.00765195s, for: 1.711025605s, do: clock.step, by: 1h, on: [us-east-1, us-east-2]}
- {id: 5, at: 5.031102139s, for: 2.54405896s, do: net.epoch_loss, p: 100%, on: [eu-central-1]}
- {id: 2, at: 6.728293043s, for: 1.971354983s, do: net.isolate, on: [us-east-2, eu-central-2]}
- {id: 6, at: 6.848130981s, for: 697.712762ms, do: clock.step, by: -43.416673576s, on: [eu-central-1, eu-central-2]}
- {id: 4, at: 6.891910651s, for: 1.889291982s, do: member.leave, on: [eu-central-1]}
- {id: 3, at: 7.908397238s, for: 1ms, do: member.forget, on: [us-east-2, eu-central-2], by: [ap-northeast-2]}
