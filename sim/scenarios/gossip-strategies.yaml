scenario: v1
name: gossip-strategies
doc: >
  A hundred nodes in ten regions: what does a write cost under each gossip strategy, and how fast does
  it spread?
time: {formed: true, warmup: 1s, run: 2s}
vary: {strategy: [relay, broadcast, epidemic, pull]}
topology: {generate: {regions: 10, nodes: 100, per_region: uniform}}
store: {strategy: "${strategy}", fanout: 3}
workload: {sessions: 100, place: by-node, arrival: {rate: 40/s}, keys: {count: 2000}, values: {bytes: 100}, mix: {put: 100%}}
assert:
  - {always: contract}
  - {measure: wan_crossings_per_write}
  - {measure: wan_bytes_per_write}
  - {measure: data_messages_per_write}
  - {measure: redundant_per_write}
  - {measure: time_to_reach, nodes: 50%, quantile: 50%}
  - {measure: propagation, quantile: 50%}
  - {measure: residue}
  # Within 2% of R - 1 for R regions, and of N - N/R for N nodes.
  - {expect: wan_crossings_per_write, ge: 8.82, le: 9.18, when: {strategy: relay}}
  - {expect: wan_crossings_per_write, ge: 88.2, le: 91.8, when: {strategy: broadcast}}
