# Two of a region's three nodes are forgotten while they are down. After their restart they reach
# each other long before any member, and must not grant each other leases.
plan: v1
seed: 1799530006500077
for: 19.572341275s
strategy: plumtree
max_log_rows: 16
max_batch_rows: 16
only: [9/94, 9/122, 9/123, 9/124, 9/125, 9/126]
faults:
- {id: 1, at: 7s, for: 9s, do: net.isolate, on: [eu-central-2, eu-central-3]}
- {id: 3, at: 12s, for: 6s, do: proc.crash, abrupt: true, on: [eu-central-2, eu-central-3]}
- {id: 4, at: 13s, for: 1ms, do: member.forget, on: [eu-central-2, eu-central-3], by: [us-east-1]}
