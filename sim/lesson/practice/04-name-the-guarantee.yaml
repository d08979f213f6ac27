scenario: v1
name: name-the-guarantee
doc: >-
  Ann counts up from 1. She and Ben read the count from servers that are picked at random. You see only what
  they saw. Only Ann saves, so “causal” comes down to two things: she sees her saves, and nobody goes back.
time: {run: 1s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
script:
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: count, value: 1}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: count, value: 2}
    - {after: 10ms, who: Ben, node: any, do: get, key: count}
    - {after: 37ms, who: Ben, node: any, do: get, key: count}
    - {after: 50ms, who: Ann, node: us-east-1, do: put, key: count, value: 3}
    - {after: 37ms, who: Ben, node: any, do: get, key: count}
    - {after: 10ms, who: Ann, node: any, do: get, key: count}
    - {after: 37ms, who: Ben, node: any, do: get, key: count}

lesson:
  kind: guess
  title: Name the guarantee
  question:
    text: Which is the strongest guarantee that these responses satisfy?
    choices:
      - {text: "Linearizable: every read shows the latest save", if: [linearizable]}
      - {text: "Causal: if you see an effect, you can see its cause", if: [causal]}
      - {text: "Only read-your-writes: Ann sees her saves", if: [read_your_writes]}
      - {text: "Only monotonic reads: nobody goes back", if: [monotonic_reads]}
      - {text: "Only eventual: none of these", if: [eventual]}
  settings:
    - id: eventual
      label: Eventual
      explanation: >-
        These servers guaranteed only eventual consistency, and anything more was luck. One run can disprove a
        guarantee, but never prove it.
