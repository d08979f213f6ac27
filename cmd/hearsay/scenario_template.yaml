# An example scenario. Run it with 'hearsay sim run THIS-FILE'. Add --report out/report.html to get an
# HTML report of the results.
scenario: v1
name: my-scenario
doc: >
  Two regions are partitioned from each other for ten seconds, while clients use both. Do all writes
  survive, and how stale are the reads?

# The duration of the workload, and the time limit for the nodes to converge afterwards.
time: {run: 30s, settle: 30s}

# Network delays are derived from the location of each region: [latitude, longitude].
topology:
  regions:
    - {id: fra, at: [50.1, 8.7], nodes: 2}
    - {id: nyc, at: [40.7, -74], nodes: 2}

workload:
  sessions: 20
  arrival: {rate: 100/s}
  keys: {count: 100}
  mix: {get: 70%, put: 25%, delete: 5%}
  session: {token: rw} # clients pass their bookmark along; with none, they may miss their own writes

faults:
  - {id: partition, at: 10s, for: 10s, do: net.cut, link: "fra <-> nyc"}

assert:
  - {always: contract}
  - {always: read_your_writes}
  - {always: no_lost_acked_write}
  - {expect: availability, ge: 99%}
  - {measure: staleness, quantile: 99%}
