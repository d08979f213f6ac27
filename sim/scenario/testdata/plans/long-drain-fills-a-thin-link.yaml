# eu-central-1 drains after its clock was ahead. Its requests for statuses must not fill the thin
# link between the regions, or no ballot for its removal ever ends.
plan: v1
seed: 812865
start: members
for: 31.244114708s
pace: 300ms
sessions: 2
keys: 16
max_value: 100
faults:
- {id: 1, at: 3.173333103s, for: 12.783046356s, do: net.isolate, on: [eu-central-1]}
- {id: 2, at: 3.173333103s, for: 14.522883041s, do: clock.step, by: 1h, on: [eu-central-1]}
- {id: 5, at: 16.01212671s, for: 826.681163ms, do: member.leave, on: [eu-central-1]}
- {id: 3, at: 19.821572038s, for: 5.950659325s, do: proc.crash, on: [eu-central-2]}
