# A node restarts with a time of day that is still ahead, returns to its clock, and is suspended.
# It must then report that it exceeds the bound.
plan: v1
seed: 1799530003800221
for: 16.110448013s
max_log_rows: 64
max_batch_rows: 64
only: [0/44, 2/55, 3/6, 3/7, 3/12, 3/13, 3/14, 3/15, 3/16, 3/17, 3/18, 3/19, 3/20, 3/21, 3/22, 3/23, 3/24, 3/25, 3/26, 3/27, 3/28, 3/29, 3/30, 3/31, 3/32, 4/4, 4/5, 4/6, 5/9, 5/10, 5/11, 5/12, 5/13, 5/14, 5/15, 5/16, 5/17, 5/18, 5/19, 5/20, 5/21, 5/22, 5/23, 5/24, 5/25, 5/26, 5/27, 5/28, 5/29, 5/30, 5/31, 5/32, 5/33, 5/34, 5/35, 5/51, 5/52, 5/53, 5/54, 5/55, 5/56, 5/57, 5/58, 5/59, 5/60, 5/61, 7/11, 7/12, 7/13, 7/14, 7/60, 7/61, 7/62, 7/63, 10/13, 10/14, 10/15, 10/16, 10/17, 10/18, 10/19, 10/20, 10/21, 10/22, 10/23, 10/24, 10/25, 10/26, 10/27, 10/28, 10/29, 10/30, 10/31, 10/32, 10/33, 10/34, 10/35, 10/36, 10/37, 10/38]
faults:
- {id: 51539607552, at: 289.03767ms, for: 1.834946669s, do: disk.full, on: [us-east-3]}
- {id: 103079215104, at: 645.345475ms, for: 490.74908ms, do: proc.suspend, on: [us-east-1, us-east-2]}
- {id: 55834574848, at: 1.028624057s, for: 1.829102329s, do: disk.fsync_fail, on: [us-east-2, us-east-3]}
- {id: 4294967296, at: 1.089032118s, for: 913.492716ms, do: proc.pause, on: [us-east-1, us-east-4, us-east-6]}
- {id: 4611686022722355200, at: 1.471723193s, for: 11.747770685s, do: net.isolate, on: [us-east-1, us-east-2]}
- {id: 21474836480, at: 1.812795394s, for: 728.314847ms, do: net.dup, p: 27.4%}
- {id: 8589934593, at: 4.05041344s, for: 455.856876ms, do: net.cut, from: [us-east-2, us-east-3, us-east-4], to: [us-east-1, us-east-3, us-east-4, us-east-6]}
- {id: 17179869185, at: 4.408632717s, for: 1.495328419s, do: net.drop, p: 13.5%}
- {id: 4294967297, at: 4.615201468s, for: 147.831005ms, do: proc.pause, on: [us-east-3, us-east-4]}
- {id: 34359738369, at: 4.817561975s, for: 2.339865513s, do: clock.step, by: 2.939754506s, on: [us-east-3, us-east-4, us-east-6]}
- {id: 55834574850, at: 8.823759659s, for: 253.760567ms, do: disk.fsync_fail, on: [us-east-2, us-east-6]}
- {id: 103079215107, at: 12.240752417s, for: 3.173084686s, do: proc.suspend, on: [us-east-5, us-east-6]}
