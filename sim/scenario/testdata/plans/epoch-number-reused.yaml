# A recovery reuses the number of an epoch that only the lost members knew.
plan: v1
seed: 682
nodes: 3
start: members
for: 12.907047411s
pace: 3s
sessions: 2
keys: 16
max_value: 100
faults:
- {id: 4, at: 3.065492476s, for: 4.104117382s, do: member.leave, on: [ap-northeast-1]}
- {id: 5, at: 4.119777164s, for: 784.930102ms, do: net.cut, from: [eu-central-1, ap-northeast-1], to: [us-east-1]}
- {id: 1, at: 4.814158509s, for: 4.287541903s, do: cluster.lose_majority, on: [eu-central-1, ap-northeast-1]}
