scenario: v1
name: write-to-thirty-cities
doc: >
  Thirty cities around the world with a node in each: how long does a write take to reach all of
  them, and how many messages does it need?
time: {warmup: 10s, run: 20s}
topology: {generate: {regions: 30}}
workload:
  sessions: 60
  arrival: {rate: 300/s}
  keys: {count: 20}
  mix: {get: 95%, put: 5%}
assert:
  - {always: contract}
  - {always: convergence}
  # A write takes one trip, and the longest of those takes 325 ms. Real nodes may be up to 10% slower, as in
  # docs/validity.md. A write that had to be pulled would take a further round trip.
  - {expect: propagation, quantile: 99%, le: 355ms}
  - {expect: propagation, quantile: 50%, le: 200ms}
  - {measure: t_visibility, at: [50ms, 100ms, 200ms, 400ms]}
  - {measure: messages_per_write}
