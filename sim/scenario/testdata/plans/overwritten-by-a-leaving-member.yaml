# A removal stays undecided for longer than the bound. That also holds up the writes of other
# members, whose rows come with entries of the leaving one.
plan: v1
seed: 11377
start: members
for: 15.725356668s
pace: 300ms
sessions: 2
keys: 16
max_value: 100
faults:
- {id: 2, at: 3.205271201s, for: 8.741813304s, do: clock.step, by: -1h, on: [us-east-2]}
- {id: 1, at: 3.722277531s, for: 6.276019172s, do: net.isolate, on: [us-east-2]}
- {id: 3, at: 10.211154257s, for: 430.624885ms, do: proc.wipe, on: [us-west-1]}
- {id: 6, at: 10.70623526s, for: 924.78372ms, do: member.leave, on: [sa-east-1]}
- {id: 4, at: 10.819451977s, for: 3.905904691s, do: net.epoch_loss, p: 100%, on: [ap-northeast-1, us-east-2]}
- {id: 5, at: 11.12194991s, for: 178.431121ms, do: proc.wipe, on: [us-east-1]}
