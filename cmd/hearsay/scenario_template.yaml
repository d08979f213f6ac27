# yaml-language-server: $schema=scenario.schema.json
#
# An example scenario. 'hearsay sim run THIS-FILE' prints the answer to its question, and writes a
# report with plots. docs/scenarios.md describes the format.
scenario: v1
name: my-scenario
doc: >
  One of three regions is cut off, while clients use all of them. Do they stay available, and how does
  the length of the partition affect the staleness of reads?

# Every value makes a variant of the run, in which it replaces "${partition}". The plots have these
# values on their x axis. A second parameter would add a line for each of its values. With 0s,
# there is no fault.
vary: {partition: [0s, 5s, 10s]}

# Each variant runs with this many seeds. More seeds give narrower confidence intervals.
seeds: 3

# The time limit for the nodes to converge after the run. The run itself is as long as this file
# needs, and at least 30s, unless you add a length such as run: 1m.
time: {settle: 30s}

# To look for bugs instead of measuring, set this to true. It adds wrong clocks, jitter and slow syncs.
noise: false

# The name of a region determines its network delays. It can be a large city, an airport code, or a
# region of 'hearsay dev' such as us-east. For any other place, add at: [latitude, longitude].
# These are the nodes of 'docker compose up', so 'hearsay chaos run THIS-FILE --target dev' works there.
topology:
  regions:
    - {id: us-east, nodes: 3}
    - {id: eu-west, nodes: 3}
    - {id: ap-northeast, nodes: 3}

workload:
  sessions: 90 # each sends one request at a time
  arrival: 100/s
  keys: 100
  mix: {get: 70%, put: 25%, delete: 5%}
  session: {bookmark: read-your-writes} # clients pass their bookmark along; with none, they may miss their own writes

faults:
  - {at: 2s, for: "${partition}", do: net.isolate, on: ap-northeast}

# "always" and "expect" decide whether a run passes. Each "measure" and "expect" gets a plot.
assert:
  - {always: contract}
  - {always: no_lost_acked_write}
  - {expect: availability, ge: 99%}
  - {measure: stale_reads}
  - {measure: staleness, quantile: [p90, p99]}
