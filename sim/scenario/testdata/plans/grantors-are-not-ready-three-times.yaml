# Two members leave while a third is forgotten, and the grantors are not ready for three of the ballots. A
# long pause after each of them would keep us-east-2 draining for over 30 s.
plan: v1
seed: 1799805257859
nodes: 4
start: members
for: 6.793147144s
pace: 1s
sessions: 2
keys: 16
max_value: 1
only: [0/3, 0/5, 1/5, 2/2]
faults:
- {id: 3, at: 3.139953914s, for: 1.672762341s, do: proc.crash_on_vote, on: [us-east-1]}
- {id: 1, at: 3.536059202s, for: 1ms, do: member.forget, on: [us-east-1, eu-central-2], by: [eu-central-1]}
- {id: 4, at: 4.080758524s, for: 679.205µs, do: member.leave, on: [eu-central-2]}
- {id: 2, at: 4.2751634s, for: 884.024µs, do: member.leave, on: [us-east-2]}
- {id: 5, at: 5.293893793s, for: 499.253351ms, do: net.epoch_loss, p: 100%, on: [us-east-2]}
