# The checker applied the bound to a survivor that still waited for the decision of a recovery.
plan: v1
seed: 1799565910018238
links: streams
start: members
for: 22.980314264s
pace: 3s
sessions: 2
keys: 16
max_value: 1
only: [1/6]
faults:
- {id: 1, at: 9.062836075s, for: 606.921µs, do: cluster.lose_majority, on: [eu-central-1, us-west-1, us-east-2]}
- {id: 2, at: 11.761857657s, for: 10.641879955s, do: net.epoch_loss, p: 100%, from: [eu-central-1, ap-northeast-1, us-west-1, sa-east-1], to: [us-east-1, us-east-2]}
