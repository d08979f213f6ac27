# us-east-1 is forgotten behind a partition, but remains a grantor and a lease holder, because a full disk
# keeps the region from changing either. When it returns, the members must grant it no lease.
plan: v1
seed: 1799805212222
links: streams
start: members
for: 11.503625791s
gc_min_age: 10m0s
max_batch_rows: 0
pace: 300ms
sessions: 2
keys: 16
max_value: 1
absent: [1, 3]
only: [2/11, 2/31]
no_jitter: true
faults:
- {id: 1, at: 3.033665354s, for: 7.955336339s, do: disk.full, on: [us-east-3]}
- {id: 3, at: 4.499525488s, for: 6.438821888s, do: net.isolate, on: [us-east-1]}
- {id: 4, at: 7.629539821s, for: 1ms, do: member.forget, on: [us-east-1], by: [eu-central-3]}
