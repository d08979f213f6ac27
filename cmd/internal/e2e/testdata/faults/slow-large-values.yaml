scenario: v1
name: slow-large-values
doc: Large values share the syncs of a slow disk, both at their writer and at a receiver.
time: {warmup: 2s, run: 13s, formed: true}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
workload: {sessions: 200, arrival: {rate: 20/s}, keys: {count: 100000}, mix: {put: 100%}, write: local, values: {bytes: 100kB}}
faults:
  - {at: 1s, for: 10s, do: disk.slow, on: eu-west, by: 80ms}
assert:
  - {expect: availability, kind: put, on: eu-west, after: 4s, within: 3s, ge: 60%}
  - {expect: propagation, quantile: 50%, from: us-east, on: eu-west, after: 4s, within: 3s, ge: 80ms, le: 3s}
