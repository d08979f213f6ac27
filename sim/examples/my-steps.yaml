# A script is a list of single requests. The result begins with what each of them has returned.
scenario: v1
name: my-steps
doc: Ann and Bob write the same key on the two sides of a partition. What do they read, during it and afterwards?
topology: {regions: [us-east, eu-west]}
faults:
  - {at: 1s, for: 10s, do: net.isolate, on: eu-west}
script:
  # A step does a get, put, delete or list. It begins at a time, or some time after the step above.
  # The nodes of a region are REGION-1, REGION-2 and so on.
  steps:
    - {at: 2s, who: Ann, node: us-east-1, do: put, key: colour, value: red}
    - {at: 3s, who: Bob, node: eu-west-1, do: put, key: colour, value: blue}
    - {after: 1s, who: Ann, node: us-east-1, do: get, key: colour}
    - {at: 15s, who: Ann, node: us-east-1, do: get, key: colour}
    - {at: 15s, who: Bob, node: eu-west-1, do: get, key: colour}
assert:
  - {always: convergence}
  - {measure: stale_reads}
