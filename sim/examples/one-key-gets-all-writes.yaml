scenario: v1
name: one-key-gets-all-writes
doc: >
  One key gets 600 writes a second, more than the link to the other region can carry. Do readers
  there still see recent values?
time: {run: 20s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}, {id: b, at: [40, -74], nodes: 2}]}
network: {bandwidth: {inter_region: 2Mbit, queue: 1MiB}}
workload:
  - {name: writers, weights: {a: 1}, sessions: 40, arrival: {rate: 600/s}, keys: {count: 1}, values: {bytes: 1kB}, mix: {put: 100%}}
  - {name: readers, arrival: {rate: 50/s}, keys: {count: 1}, mix: {get: 100%}}
assert:
  - {always: contract}
  - {always: convergence}
  - {expect: availability, ge: 99%}
  # The full queue of the link takes 4.2 s to drain. Readers fall no further behind, however long the run is.
  - {expect: staleness, quantile: 99%, on: "region:b", le: 5s}
