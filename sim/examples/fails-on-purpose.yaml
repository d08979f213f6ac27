scenario: v1
name: fails-on-purpose
# This scenario asserts more than hearsay guarantees, so that you can watch a failure being shrunk and
# explained. It passes if the workload has session: {bookmark: read-your-writes}.
doc: >
  Users without a bookmark move between three regions, while a disk is slow, a node restarts and a
  link breaks. Do they always see their own writes? They do not, and the run shows which fault is to
  blame.
time: {warmup: 2s, run: 8s}
noise: true
topology:
  regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}, {id: ca-central, nodes: 1}]
workload:
  sessions: 12
  arrival: {model: closed, think: 100ms}
  keys: {count: 10}
  mix: {get: 80%, put: 20%}
  roam: {every: exp(500ms)}
faults:
  - {at: 1s, for: 2s, do: disk.slow, on: us-east-2, by: 20ms}
  - {at: 2s, do: proc.crash, on: eu-west-2, restart_after: 1s}
  - {at: 4s, for: 4s, do: net.cut, link: "us-east <-> all"}
assert:
  - {always: contract}
  - {always: read_your_writes}
