# A survivor had a write of a member that it did not know, and the recovery did not decide on that write.
plan: v1
seed: 1799530016302889
nodes: 4
links: streams
start: members
for: 13.32592773s
sync_interval: 175.225124ms
pace: 300ms
sessions: 2
keys: 16
max_value: 1
only: [0/41]
no_jitter: true
faults:
- {id: 7, at: 2.706567771s, for: 985.64µs, do: member.join, on: [us-east-1]}
- {id: 1, at: 3.976543411s, for: 8.026901004s, do: net.isolate, on: [us-east-3]}
- {id: 4, at: 12.279619002s, for: 508.887µs, do: cluster.lose_majority, on: [us-east-2, us-east-4]}
