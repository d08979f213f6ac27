scenario: v1
name: epidemic-fanout
doc: >
  Each of a hundred nodes passes a new write on to a few random peers. How many nodes does the epidemic
  miss at each fanout, and how many messages does it waste?
time: {formed: true, warmup: 1s, run: 1s}
vary: {fanout: [2, 3, 4]}
topology: {generate: {regions: 10, nodes: 100, per_region: uniform}}
store: {strategy: "epidemic fanout=${fanout}", status_interval: 2s}
workload: {sessions: 1, write: local, arrival: {model: closed, think: 6ms}, keys: {count: 2000}, mix: {put: 100%}}
assert:
  - {always: contract}
  - {measure: residue}
  - {measure: push_redundancy}
  - {measure: push_time, nodes: 50%, quantile: 50%}
  # Within 25% of the solution of s = exp(-fanout (1 - s)); docs/strategy-results.md explains the formula.
  - {expect: residue, ge: 15.2%, le: 25.4%, when: {fanout: 2}}
  - {expect: residue, ge: 4.46%, le: 7.44%, when: {fanout: 3}}
  - {expect: residue, ge: 1.49%, le: 2.48%, when: {fanout: 4}}
