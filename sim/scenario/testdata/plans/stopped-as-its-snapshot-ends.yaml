# A node is stopped in the step that completes its snapshot, and crashes before its next view. It has
# not forgotten that it needs a snapshot.
plan: v1
seed: 1799530004600044
links: streams
for: 6.058202546s
gc_min_age: 10m0s
max_value: 1
absent: [0, 3]
only: []
faults:
- {id: 85899345920, at: 376.758335ms, for: 5.681444211s, do: disk.stall, on: [ap-northeast-2]}
- {id: 55834574848, at: 1.308288271s, for: 795.16µs, do: disk.fsync_fail, on: [ap-northeast-2]}
- {id: 154618822656, at: 1.308084832s, for: 765.77µs, do: proc.stop, on: [ap-northeast-2]}
- {id: 4611686018427387904, at: 5.558202546s, for: 976.562µs, do: proc.crash, on: [ap-northeast-2]}
