scenario: v1
name: reads-are-a-minute-old
doc: >
  Settings change now and then, and two continents read them all the time. How old are the reads
  under each profile, and does a bookmark help?
time: {run: 150s}
vary: {profile: [fast, workers-kv, adversarial], bookmark: [none, read-your-writes]}
topology: {regions: [{id: fra, at: [50.1, 8.7], nodes: 2}, {id: nyc, at: [40.7, -74], nodes: 2}]}
store: {profile: "${profile}"}
workload:
  sessions: 10
  arrival: {model: closed, think: exp(500ms)}
  mix: {get: 93%, list: 4%, put: 2%, delete: 1%}
  keys: {count: 30}
  session: {bookmark: "${bookmark}"}
assert:
  - {always: contract}
  - {always: region_read_your_writes}
  - {always: honest_staleness}
  - {always: bounded_staleness}
  - {measure: propagation, quantile: p50} # until no reader misses the write any more
  - {measure: stale_reads}
  - {measure: staleness, quantile: 100%}
