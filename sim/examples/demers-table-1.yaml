scenario: v1
name: demers-table-1
doc: >
  Nodes spread a rumor until k peers in a row already knew it. Does the rumor miss as many nodes as in
  table 1 of Demers et al.?
time: {formed: true, warmup: 1s, run: 1s}
vary: {k: [1, 2, 3]}
# The paper has 1000 nodes, and messages that take no time.
topology:
  regions:
    - {id: r1, at: [0, 0], nodes: 12}
    - {id: r2, at: [0, 0], nodes: 12}
    - {id: r3, at: [0, 0], nodes: 12}
    - {id: r4, at: [0, 0], nodes: 12}
    - {id: r5, at: [0, 0], nodes: 12}
    - {id: r6, at: [0, 0], nodes: 12}
    - {id: r7, at: [0, 0], nodes: 12}
    - {id: r8, at: [0, 0], nodes: 12}
    - {id: r9, at: [0, 0], nodes: 12}
    - {id: r10, at: [0, 0], nodes: 12}
network: {geo: {floor: 100us}}
store: {strategy: "demers k=${k} interval=50ms", status_interval: 2s}
workload: {sessions: 1, write: local, arrival: {model: closed, think: 4ms}, keys: {count: 100000}, mix: {put: 100%}}
assert:
  - {always: contract}
  - {measure: residue}
  - {measure: push_redundancy}
  # Within 15% of the paper's 18%, 3.7% and 1.1%.
  - {expect: residue, ge: 15.3%, le: 20.7%, when: {k: 1}}
  - {expect: residue, ge: 3.145%, le: 4.255%, when: {k: 2}}
  - {expect: residue, ge: 0.935%, le: 1.265%, when: {k: 3}}
