scenario: v1
name: backlog-on-a-thin-link
doc: >
  A region writes two megabytes during a partition. Does the backlog then drain at the speed of the link,
  does each write cross only once, and do new small writes overtake it?
seeds: {from: 1, count: 4}
time: {formed: true, warmup: 3s, run: 20s, settle: 100s}
vary: {bandwidth: [512Kbit, 1Mbit, 2Mbit, 4Mbit]}
topology: {regions: [{id: fra, nodes: 2}, {id: nyc, nodes: 2}]}
network: {matrix_rtt_ms: {fra-nyc: [100, 105, 110]}, bandwidth: {inter_region: "${bandwidth}", queue: 1MiB}}
workload:
  - {name: bulk, from: 5s, until: 7s, weights: {fra: 1}, arrival: {rate: 250/s}, keys: {count: 100000}, values: {bytes: 4kB}, mix: {put: 100%}, write: local}
  - {name: small, from: 8s, sessions: 4, weights: {fra: 1}, arrival: {rate: 4/s}, keys: {count: 100000}, mix: {put: 100%}}
faults:
  - {at: 0s, for: 8s, do: net.cut, link: "fra <-> nyc"}
assert:
  - {always: contract}
  - {measure: drain_time}
  - {measure: ideal_drain_time}
  # The grace is eight round trips. At 1 Mbit/s, 40 seeds have a mean of 1.13, and the worst has 1.21.
  - {expect: drain_ratio, grace: 800ms, le: 1.25}
  - {expect: drain_ratio, grace: 800ms, le: 1.2, when: {bandwidth: [512Kbit, 2Mbit, 4Mbit]}}
  # After 10 s, the second node of nyc tries its own link for 3 s. The faster links have finished by then.
  - {expect: wan_bytes_ratio, le: 1.2}
  - {expect: wan_bytes_ratio, le: 1.15, when: {bandwidth: [2Mbit, 4Mbit]}}
  - {expect: propagation, workload: small, quantile: 99%, le: 1.5s}
