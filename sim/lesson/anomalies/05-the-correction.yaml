scenario: v1
name: the-correction
doc: >-
  Ann saves the title “Helo” in Virginia. Her spell checker corrects it to “Hello” 60 milliseconds later, in
  Tokyo. Nobody has noticed that Virginia’s clock is a fraction of a second fast.
time: {run: 1s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {model: [eventual, causal], pause: [60ms, 150ms]}
script:
  model: ${model}
  steps:
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: title, value: Helo}
    - {after: "${pause}", who: Ann, node: ap-northeast-1, do: put, key: title, value: Hello}
    - {after: 250ms, who: Ben, node: eu-central-1, do: get, key: title}
faults:
  # Any two clocks differ by up to 200 ms. So Virginia is always ahead, and within the maximum skew.
  - {at: 0s, for: 1s, do: clock.step, on: us-east-1, by: 290ms}

lesson:
  kind: lesson
  title: The correction
  anomaly: lww_inversion
  question:
    text: Which title stays?
    choices:
      - {text: "“Helo”, the typo", if: [Helo]}
      - {text: "“Hello”, the correction", if: [Hello]}
  settings:
    - id: eventual
      label: Trust the clocks
      answer: 0
      explanation: >-
        The later timestamp wins, and each server stamps by its own clock. Virginia’s fast clock made the typo
        look newer than its correction. Now all servers permanently agree on the wrong title.
    - id: bookmark
      label: Save with a bookmark
      code: Hearsay-Bookmark
      variant: {model: causal}
      answer: 1
      explanation: >-
        The bookmark tells Tokyo that the correction follows another save. Tokyo waits for that save, then
        picks a later timestamp, whatever its own clock says.
  price:
    id: write
    text: The correction waits until the typo has reached Tokyo.
  check:
    text: >-
      The clock is still fast, and Ann has no bookmark. But the correction comes just after the typo has
      reached Tokyo. Which title stays?
    choices:
      - {text: “Helo”, if: [Helo]}
      - {text: “Hello”, if: [Hello]}
    variant: {pause: 150ms}
    answer: 1
    explanation: >-
      A server always stamps a save later than all saves that it has seen. This is called a hybrid logical
      clock. A wrong clock only decides between saves that cross on the way.
  elsewhere:
    - system: MongoDB
      setting: monotonic writes in causally consistent sessions
      url: https://www.mongodb.com/docs/manual/core/causal-consistency-read-write-concerns/
    - system: Cassandra
      setting: timestamps that the client provides
      url: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
