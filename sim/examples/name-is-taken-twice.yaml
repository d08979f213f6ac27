# A flow is a few steps that each arrival performs on one key. Here the key is the name.
scenario: v1
name: name-is-taken-twice
doc: People in three regions register a name if nobody has it yet. How often do two of them get the same name, with and without a partition?
vary: {partition: [0s, 5s, 20s]}
seeds: 5
topology: {regions: [us-east, eu-west, tokyo]}
faults: [{at: 5s, for: "${partition}", do: net.isolate, on: tokyo}]
workload:
  arrival: 50/s
  keys: 2000
  steps:
    - {do: get}
    - {if: not_found, do: put, outcome: {ok: Registered}}
assert:
  - {measure: duplicates, outcome: Registered, label: Names that somebody else already had}
