scenario: v1
name: quorums-or-a-primary
doc: What do quorums cost, and what do they buy? Nine nodes serve the same requests in four ways. Some clocks are a little ahead, a region is cut off, and then the primary dies.
vary: {client: [local, majority, abd, primary]}
seeds: {count: 5}
time: {formed: true, warmup: 2s, run: 50s}
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 3}, {id: ap-northeast, nodes: 3}]}
network: {preset: wan/aws}
workload:
  - {when: {client: local}, sessions: 1800, arrival: 30/s, keys: 3}
  - {when: {client: majority}, sessions: 1800, arrival: 30/s, keys: 3, read: quorum, write: quorum}
  - {when: {client: abd}, sessions: 1800, arrival: 30/s, keys: 3, read: quorum, write: quorum, write_back: true, read_first: true}
  - {when: {client: primary}, sessions: 1800, arrival: 30/s, keys: 3, session: {primary: us-east-1}}
faults:
  - {at: 0s, do: clock.step, on: eu-west, by: 200ms}
  - {at: 20s, for: 12s, do: net.cut, on: ap-northeast}
  - {at: 38s, for: 12s, do: proc.crash, on: us-east-1}
assert:
  - {always: linearizable, when: {client: [abd, primary]}}
  - {measure: latency, kind: get, quantile: 50%, within: 19s}
  - {measure: latency, kind: put, quantile: 50%, within: 19s}
  - {measure: stale_reads, within: 19s}
  - {measure: stale_reads, after: 20s, within: 10s}
  - {measure: availability, after: 20s, within: 10s}
  - {measure: availability, after: 38s, within: 10s}
  - {measure: linearizable.violated}
