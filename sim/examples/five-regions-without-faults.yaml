scenario: v1
name: five-regions-without-faults
doc: >
  Five regions without faults: how soon does a write appear in each other region, and how often do
  readers there miss it?
seeds: {from: 1, count: 3}
time: {warmup: 10s, run: 1m, settle: 30s}

topology:
  regions:
    - {id: use, name: Virginia, at: [38.9, -77.5], nodes: 3}
    - {id: usw, name: Oregon, at: [45.8, -119.7], nodes: 3}
    - {id: euw, name: Ireland, at: [53.3, -6.3], nodes: 3}
    - {id: apn, name: Tokyo, at: [35.7, 139.7], nodes: 3}
    - {id: sae, name: Sao Paulo, at: [-23.5, -46.6], nodes: 3}

network:
  preset: wan/aws-2013
  intra_region: {p50: 0.4ms, p99: 4ms, p999: 15ms}
  loss: {p: 0.01%}
  bandwidth: {inter_region: 200Mbit, queue: 256KiB}
  transport: stream

store: {max_skew: 500ms, bound: 60s, gc_min_age: 10m}

workload:
  sessions: 100
  place: by-region-weight
  weights: {use: 3, usw: 2, euw: 3, apn: 2, sae: 1}
  arrival: {model: poisson, rate: 200/s}
  keys: {count: 2000, popularity: zipf(0.99)}
  values: {bytes: "lognormal(200, 1.0)", max: 4KiB}
  mix: {get: 90%, put: 9%, delete: 1%}
  session: {bookmark: none, sticky: true}

assert:
  - {always: contract}
  - {always: no_thin_air_reads}
  - {always: hlc_monotone}
  - {always: convergence, within: 10s}
  - {always: no_lost_acked_write}
  - {always: read_your_writes}
  - {always: monotonic_reads}
  - {measure: propagation, quantile: 50%, from: use, by: region}
  - {measure: t_visibility, at: [50ms, 100ms, 250ms]}
  - {expect: t_visibility, at: 2s, ge: 99.9%}
  - {measure: stale_reads, by: region}
  # The longest delay is that between Tokyo and Sao Paulo.
  - {expect: propagation, quantile: 99%, le: 200ms}
  - {expect: messages_per_write, le: 100}
