# After an unreported suspension, a node went by a peer whose clock was behind. The checker did not allow for that.
plan: v1
seed: 1799569114001865
for: 12.276781378s
strategy: "epidemic fanout=1"
max_log_rows: 1
max_batch_rows: 1
absent: [0, 2]
only: [1/26, 1/32, 1/38, 1/42, 1/43, 1/48, 1/51, 4/78]
faults:
- {id: 64424509441, at: 4.519160375s, for: 3.26311645s, do: net.delay, by: 1.175167447s, jitter: 14.3%, from: [us-east-1, us-east-2, us-east-4, us-east-5, us-east-6], to: [us-east-1, us-east-2, us-east-3, us-east-4, us-east-5]}
- {id: 34359738370, at: 8.250284982s, for: 3.561316097s, do: clock.step, by: -2.291047598s, on: [us-east-6]}
- {id: 51539607554, at: 8.713762105s, for: 3.19858656s, do: disk.full, on: [us-east-5]}
- {id: 103079215106, at: 9.076583775s, for: 1.74626421s, do: proc.suspend, on: [us-east-1, us-east-4, us-east-5]}
