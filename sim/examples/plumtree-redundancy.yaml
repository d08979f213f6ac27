scenario: v1
name: plumtree-redundancy
doc: >
  One of fifty nodes writes once a second. How many of the duplicates of an epidemic does Plumtree avoid?
time: {formed: true, warmup: 1s, run: 60s}
vary: {strategy: [plumtree, epidemic fanout=4]}
topology: {generate: {regions: 10, nodes: 50, per_region: uniform}}
store: {strategy: "${strategy}", status_interval: 2s}
workload: {sessions: 1, arrival: {model: closed, think: 1s}, keys: {count: 100000}, mix: {put: 100%}}
assert:
  - {always: contract}
  - {measure: push_redundancy}
  - {measure: signals_per_write}
  - {measure: push_time, nodes: 90%, quantile: 50%}
  # This includes the first write, which floods the overlay and so builds the tree.
  - {expect: push_redundancy, le: 0.099, when: {strategy: plumtree}}
  - {expect: residue, le: 0%, when: {strategy: plumtree}}
  # An epidemic has about fanout - 1.
  - {expect: push_redundancy, ge: 2.9, le: 3.2, when: {strategy: epidemic fanout=4}}
