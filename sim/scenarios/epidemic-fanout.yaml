scenario: v1
name: epidemic-fanout
doc: >
  Each of a hundred nodes passes a new write on to a few random peers. How many nodes does the epidemic
  miss at each fanout, and how many messages does it waste?
time: {formed: true, warmup: 1s, run: 2s}
vary: {fanout: [2, 3, 4, 5]}
topology: {generate: {regions: 10, nodes: 100, per_region: uniform}}
store: {strategy: epidemic, fanout: "${fanout}"}
workload: {sessions: 100, place: by-node, arrival: {rate: 150/s}, keys: {count: 2000}, values: {bytes: 100}, mix: {put: 100%}}
assert:
  - {always: contract}
  - {measure: residue}
  - {measure: redundant_per_write}
  - {measure: time_to_reach, nodes: 50%, quantile: 50%}
  # Within 25% of the solution of s = 0.9 exp(-fanout (1 - s)); docs/strategies.md explains the formula.
  - {expect: residue, ge: 12.9%, le: 21.5%, when: {fanout: 2}}
  - {expect: residue, ge: 3.93%, le: 6.55%, when: {fanout: 3}}
  - {expect: residue, ge: 1.33%, le: 2.21%, when: {fanout: 4}}
  # Among only 100 nodes, the mean at this fanout is about 0.49%, and 300 writes are a small sample of it.
  # A lower limit of 0.47% would therefore fail for many seeds.
  - {expect: residue, ge: 0.35%, le: 0.78%, when: {fanout: 5}}
