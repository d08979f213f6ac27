# A new member takes a snapshot with a large value that its two nearest peers have already replaced. It must
# ask the donor for that value, or it stays in the snapshot, and the wiped node can never be replaced.
plan: v1
seed: 1799910001907
max_log_rows: 64
max_batch_rows: 64
only: [0/0, 0/4, 0/6, 0/7, 0/8, 0/11, 0/14, 0/15, 0/22, 0/24, 0/25, 0/26, 0/28, 0/31, 0/32, 0/33, 0/35, 0/36, 0/37, 0/38, 0/39, 0/40, 0/44, 0/45, 0/46, 0/48, 0/49, 0/50, 0/51, 0/52, 0/53, 0/66, 0/68, 0/70, 0/73, 0/74, 0/75, 0/77, 0/78, 0/80, 0/83, 0/84, 0/85, 0/86, 0/87, 0/91, 0/92, 0/93, 0/94, 0/98, 0/99, 0/101, 0/102, 2/2, 2/4, 2/6, 2/7, 2/10, 2/11, 2/24, 2/25, 2/26, 2/27, 6/3, 6/12, 6/21, 6/22, 6/24, 6/26, 6/63, 6/65, 7/3, 7/4, 7/6, 7/25, 7/59, 7/69, 7/70, 8/6, 8/21, 8/32, 9/5, 9/7, 9/20, 9/22, 9/26, 9/28, 9/74, 10/8, 10/10, 10/14, 10/21, 10/26, 10/30, 10/31, 10/45, 10/51, 10/52, 10/71, 10/76, 10/93, 11/3, 11/12, 11/24, 11/25, 11/28, 11/30, 11/31, 11/64]
faults:
- {id: 94489280512, at: 1.593091113s, for: 670.775µs, do: member.join, on: [us-east-2, us-east-6]}
- {id: 25769803776, at: 858.890916ms, for: 4.810644194s, do: net.reorder, p: 19.4%, window: 1.966866527s}
- {id: 124554051584, at: 1.593229952s, for: 8s, do: proc.crash_on_snapshot, on: [us-east-2, us-east-3, us-east-5, us-east-6]}
- {id: 64424509440, at: 1.61741502s, for: 2.968197814s, do: net.delay, by: 1.202710306s, jitter: 74.7%, from: [us-east-2, us-east-3, us-east-4, us-east-5, us-east-6], to: [us-east-3, us-east-6]}
- {id: 17179869185, at: 4.007099527s, for: 6.71189689s, do: net.drop, p: 20.7%}
- {id: 4611686018427387904, at: 4.91866743s, for: 1.106035824s, do: proc.crash, on: [us-east-2, us-east-3, us-east-4, us-east-5, us-east-6]}
- {id: 17179869186, at: 9.492896247s, for: 7.711765153s, do: net.drop, p: 61.3%}
- {id: 64424509442, at: 9.980696635s, for: 4.575287637s, do: net.delay, by: 572.186831ms, jitter: 82.9%, from: [us-east-1, us-east-2, us-east-4], to: [us-east-1, us-east-3, us-east-4, us-east-6]}
- {id: 141733920771, at: 12.17402115s, for: 390.168651ms, do: member.interrupt_drain, on: [us-east-4]}
- {id: 64424509443, at: 12.884935864s, for: 4.151134623s, do: net.delay, by: 613.22824ms, jitter: 53.4%, from: [us-east-1, us-east-2, us-east-3, us-east-4, us-east-5], to: [us-east-1, us-east-2, us-east-3, us-east-4, us-east-6]}
- {id: 4294967299, at: 13.359007827s, for: 1.878989099s, do: proc.pause, on: [us-east-3, us-east-5]}
- {id: 4294967300, at: 16.47483341s, for: 3.252187634s, do: proc.pause, on: [us-east-1]}
- {id: 141733920772, at: 16.492699355s, for: 34.944296ms, do: member.interrupt_drain, on: [us-east-5]}
- {id: 42949672964, at: 17.965060581s, for: 965.440705ms, do: proc.wipe, on: [us-east-1]}
