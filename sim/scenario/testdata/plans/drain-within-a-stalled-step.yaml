# A drain begins and ends while the disk is stalled, so no read view shows it. A write in the same step is
# rightly refused.
plan: v1
seed: 1799610000049
for: 1.336089946s
gc_min_age: 10m0s
max_batch_rows: 0
max_value: 1
absent: [1, 3, 4, 5]
only: [0/8]
no_jitter: true
faults:
- {id: 85899345920, at: 638.498319ms, for: 697.591627ms, do: disk.stall, on: [us-east-1]}
- {id: 141733920768, at: 1.304758919s, for: 728.628µs, do: member.interrupt_drain, on: [us-east-1]}
