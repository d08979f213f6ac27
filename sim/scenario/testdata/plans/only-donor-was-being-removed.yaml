# A node that has just joined reports to the removal of a member. The majority is lost, and that member is
# the only other survivor. The recovery must not wait for the newcomer's snapshot, which needs the next epoch.
plan: v1
seed: 15
nodes: 7
regions: 1
links: streams
start: members
for: 15s
pace: 300ms
sessions: 2
keys: 16
max_value: 1
faults:
- {id: 1, at: 0s, for: 6.782s, do: member.join, on: [us-east-7]}
- {id: 2, at: 7.269s, for: 1ms, do: member.forget, on: [us-east-4], by: [us-east-1]}
- {id: 3, at: 7.268s, for: 10ms, do: proc.pause, on: [us-east-2]}
- {id: 4, at: 7.277s, for: 1ms, do: cluster.lose_majority, on: [us-east-1, us-east-2, us-east-3, us-east-5, us-east-6]}
