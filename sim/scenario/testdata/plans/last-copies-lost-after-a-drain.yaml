# A write reaches a node whose removal is under way. All other disks that have it are destroyed after
# the removal, and before the drain reports its success. The drain is not to blame.
plan: v1
seed: 1799148583824
links: streams
start: members
for: 5.24407478s
pace: 3s
sessions: 2
keys: 16
max_value: 1
only: [5/1]
faults:
- {id: 4, at: 4.244084902s, for: 976.552µs, do: member.leave, on: [eu-central-2]}
- {id: 2, at: 4.702157552s, for: 529.216µs, do: cluster.lose_majority, on: [eu-central-1, eu-central-3]}
