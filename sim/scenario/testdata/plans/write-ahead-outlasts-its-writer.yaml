# All clocks are 33 s ahead for a moment, and a node that writes then is removed. Half a minute later, a
# newcomer lacks that write, whose timestamp is still in the future. Its staleness is honest.
plan: v1
seed: 1799620041734
nodes: 5
start: members
for: 6.678225276s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [1/21, 2/17, 3/21]
faults:
- {id: 2, at: 3.70530895s, for: 1ms, do: member.forget, on: [ap-northeast-1, us-west-1], by: [us-east-2]}
- {id: 7, at: 3.993353913s, for: 2.684871363s, do: clock.step, by: 33.444048705s, on: [us-east-1, eu-central-1, ap-northeast-1, us-west-1, us-east-2]}
- {id: 3, at: 4.326730931s, for: 989.467985ms, do: net.isolate, on: [eu-central-1]}
- {id: 5, at: 4.623292081s, for: 2.054933195s, do: proc.crash, on: [ap-northeast-1]}
- {id: 4, at: 5.181495043s, for: 1ms, do: member.forget, on: [eu-central-1], by: [us-east-2]}
