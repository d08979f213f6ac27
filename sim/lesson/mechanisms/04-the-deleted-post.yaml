scenario: v1
name: the-deleted-post
doc: >-
  All nodes have a post that Ann regrets. She deletes it in Virginia while a broken cable cuts Tokyo off.
  When the cable works again, Tokyo still has the post and the others do not. The nodes catch up with each
  other, and then Ben looks for the post in Frankfurt.
time: {run: 5s}
noise: true
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {age: [4s, 100ms, 10m], scene: [main, check]}
store: {gc_min_age: "${age}", gc_step: 100ms}
script:
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: post, value: I quit!, when: {scene: main}}
    - {at: 20ms, who: Ann, node: us-east-1, do: delete, key: post, when: {scene: main}}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: post, value: I quit!, when: {scene: check}}
    - {at: 300ms, who: Ann, node: us-east-1, do: delete, key: post, when: {scene: check}}
    - {at: 4900ms, who: Ben, node: eu-central-1, do: get, key: post}
faults:
  - {at: 0s, for: 1500ms, do: net.cut, on: ap-northeast-1, when: {scene: main}}
  - {at: 0s, for: 5s, do: net.cut, on: ap-northeast-1, when: {scene: check}}

lesson:
  kind: lesson
  title: The deleted post
  concept: Tombstones and garbage collection
  terms:
    - name: Tombstone
      definition: A marker with a timestamp that is stored in place of a deleted value, and wins against older writes to its key.
    - name: Garbage collection
      definition: Removing tombstones to free their space. It is safe once every replica is known to have all writes up to them.
  topic: tombstones
  show: [tombstones]
  question:
    text: What does Ben get?
    choices:
      - {text: "The post, copied back from Tokyo", if: [I quit!]}
      - {text: “Not found”, if: [nothing]}
  slider: Tombstones may be removed
  settings:
    - id: 4s
      label: After 4 seconds
      answer: 1
      explanation: >-
        If Virginia had just erased the post, “I deleted it” would look the same as “I never got it”, and Tokyo would
        bring the post back. So a deletion is stored like a write, as a tombstone, and wins by its timestamp.

        Tombstones take space, so the nodes remove them later. This is called garbage collection.
    - id: 100ms
      label: After 100 ms
      variant: {age: 100ms}
      explanation: >-
        The tombstones stay much longer than 100 ms. Removing them while Tokyo is cut off would be as bad as never
        having them.

        Each node therefore reports up to which timestamp it has all writes. The earliest report is the stable
        timestamp, and a tombstone may go only when that has passed it.
    - id: 10m
      label: After 10 minutes
      variant: {age: 10m}
      explanation: >-
        This is hearsay’s default. A read cannot tell a tombstone from a key that was never written, so waiting longer
        costs only space.
  cost:
    id: kept
    text: >-
      Deleting frees no space at first. Every node has to store the tombstone until the slowest one has
      caught up.
  check:
    text: >-
      Tombstones may be removed after 100 ms. This time Tokyo is cut off before Ann even writes the post, so it
      never gets the post, and it stays cut off. What do Virginia and Frankfurt do with their tombstones?
    choices:
      - {text: They remove them, if: [collected]}
      - {text: They keep them, if: [kept]}
    variant: {age: 100ms, scene: check}
    answer: 1
    explanation: >-
      They cannot know what Tokyo has. Somebody may have written an older post under the same key there, and only the
      tombstone would beat it.

      One silent node therefore stops garbage collection everywhere, until it returns or is removed from the cluster.
  elsewhere:
    - system: Cassandra
      setting: gc_grace_seconds, after which a node that was down can bring deleted data back
      url: https://cassandra.apache.org/doc/latest/cassandra/managing/operating/compaction/tombstones.html
  source:
    paper:
      authors: Paul Johnson and Robert Thomas
      title: The Maintenance of Duplicate Databases
      published: RFC 677, 1975
      url: https://www.rfc-editor.org/rfc/rfc677
      note: It already marks entries as deleted, and removes them only when all sites are known to have the deletion.
    code:
      - function: gossip/progress.Table.Stabilize
        note: >-
          This function raises the stable timestamp. `t.resolved` has each node’s report, and the
          loop takes the earliest. The argument `latest` is the present minus the age that you chose.
