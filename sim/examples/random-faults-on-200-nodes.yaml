scenario: v1
name: random-faults-on-200-nodes
doc: >
  Two hundred nodes in twelve regions, with random faults for twenty seconds. Then 60 % of the nodes
  are healed, and the others stay broken. Is any guarantee violated?
seeds: {from: 1, count: 1}
time: {warmup: 10s, run: 20s}

noise: true
topology:
  generate: {regions: 12, nodes: 200, per_region: zipf(0.6)}

network:
  geo: {km_per_ms: 200, inflation: 1.6, floor: 0.3ms}
  jitter: {median: 10%, sigma: 0.25, tail: {p: 0.1%, up_to: 400%}}
  loss: {p: "swarm(0..3%)"}
  bandwidth: {inter_region: "swarm(2Mbit..1Gbit)", queue: 256KiB}

store: {status_interval: "swarm(200ms..1s)", compare_interval: "swarm(5s..60s)", gc_min_age: 3m}

workload:
  sessions: 60
  arrival: {model: poisson, rate: "swarm(20..60)/s"}
  keys: {count: "swarm(10..100)", popularity: "swarm(uniform|zipf(0.8..1.3))"}
  mix: {get: 75%, put: 20%, delete: 5%}
  session: {bookmark: read-your-writes, sticky: false}

swarm:
  enable: {each_fault_p: 0.5}
  plan:
    - {do: net.cut, count: 0..3, for: 1s..10s, shape: [halves, isolate, bridge, ring, one-way]}
    - {do: net.clog, count: 0..1, for: 5s..10s, on: random(50%)}
    - {do: net.clog, count: 0..20, for: 50ms..5s}
    - {do: proc.crash, count: 0..40, restart_after: 1s..10s}
    - {do: proc.pause, count: 0..20, for: 50ms..5s}
    - {do: proc.wipe, count: 0..3, restart_after: 2s..10s}
    - {do: disk.slow, count: 0..5, by: 10ms..1s, for: 5s..10s}
    - {do: disk.stall, count: 0..5, for: 100ms..5s}
    - {do: clock.step, count: 0..5, by: -5s..5s, for: 1s..10s}
    - {do: clock.drift, count: 0..10, ppm: -500..500, for: 5s..20s}
    - {do: member.join, count: 0..10}
    - {do: member.leave, count: 0..10, for: 1s..10s}
  then:
    heal: {core: random(60%)}
    demand: {within: 60s}

assert:
  - {always: contract}
  - {always: no_thin_air_reads}
  - {always: read_your_writes}
  - {always: monotonic_reads}
  - {always: convergence}
  - {expect: messages_per_second, le: 300}
  - {sometimes: event.pull_sent}
