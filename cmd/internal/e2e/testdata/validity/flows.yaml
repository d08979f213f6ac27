scenario: v1
name: flows
doc: Two regions are partitioned for 20 of 36 s, while users register names, and jobs look for rows in the other region.
seeds: {count: 3}
time: {warmup: 3s, run: 36s}
topology: {regions: [fra, nyc]}
network: {matrix_rtt_ms: {fra-nyc: 200}}
workload:
  - {arrival: 30/s, keys: 600, steps: [{do: get}, {if: not_found, do: put, outcome: {ok: Registered}}]}
  - arrival: 20/s
    steps:
      - {do: put}
      - {after: 500ms, node: other_region, do: get, retry: not_found, tries: 8, outcome: {found: Found, not_found: Jobs that give up}}
faults: [{at: 4s, for: 20s, do: net.cut, link: "fra <-> nyc"}]
assert:
  - {always: convergence}
  - {measure: duplicates, outcome: Registered, label: Names that are taken twice}
  - {measure: time_until, outcome: Found, quantile: p25}
