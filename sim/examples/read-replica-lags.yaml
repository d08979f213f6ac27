scenario: v1
name: read-replica-lags
doc: How often do I miss my own write on a read replica? A client in Amsterdam writes to a primary in Chicago, and reads from its own node after a pause of about 200 ms.
vary: {lag: [0s, 100ms, 300ms, 1s], bookmark: [none, read-your-writes]}
seeds: 3
time: {formed: true, warmup: 2s, run: 60s}
topology: {regions: [chicago, amsterdam]}
faults: [{do: net.delay, by: "${lag}", on: amsterdam, only_replication: true}]
workload:
  sessions: 1
  weights: {amsterdam: 1}
  arrival: {think: exp(200ms)}
  keys: 1
  mix: {get: 50%, put: 50%}
  session: {route: primary-writes, primary: chicago-1, bookmark: "${bookmark}"}
assert:
  - {measure: read_your_writes.violated}
  - {measure: latency, kind: get, quantile: p90}
  - {always: read_your_writes, when: {bookmark: read-your-writes}}
