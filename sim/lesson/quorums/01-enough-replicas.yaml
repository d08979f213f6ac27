scenario: v1
name: enough-replicas
doc: >-
  A page is on N = 5 nodes. A write counts as acknowledged once W of them have it. A read asks all five, and takes the
  newest of the first R responses. Those sets of nodes are called quorums. Ann writes a new page in Virginia, whose
  links to Asia are slow. Ken reads in Tokyo just after her write is acknowledged.
time: {run: 3s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: us-west, name: Oregon, at: [45.8, -119.7]}
    - {id: seoul, name: Seoul, at: [37.6, 127.0]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
vary: {r: [2, 1, 3, 5], w: [3, 1, 2, 5], scene: [main, check]}
script:
  model: quorum
  read: ${r}
  write: ${w}
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: page, value: old}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: page, value: new}
    - {after: 10ms, who: Ken, node: ap-northeast-1, do: get, key: page}
faults:
  - {at: 0s, do: net.delay, link: "us-east-1 -> ap-northeast-1", by: 200ms, when: {scene: main}}
  - {at: 0s, do: net.delay, link: "us-east-1 -> seoul-1", by: 200ms, when: {scene: main}}
  - {at: 0s, do: proc.crash, on: us-west-1, abrupt: true, when: {scene: check}}
  - {at: 0s, do: proc.crash, on: eu-central-1, abrupt: true, when: {scene: check}}

lesson:
  kind: lesson
  title: Enough replicas
  concept: Quorums that overlap
  anomaly: linearizable
  question:
    text: With W = 3 and R = 2, which page does Ken see?
    choices:
      - {text: The new page, if: [new]}
      - {text: The old page, if: [old]}
  slider: The quorums are
  settings:
    - id: w3-r2
      label: W = 3, R = 2
      answer: 1
      explanation: >-
        Three nodes had Ann’s write, and are marked W. Ken heard from the other two, which are marked R. Three and two
        make five, so both sets fit among the five nodes without meeting, and his read was stale.
    - id: w3-r3
      label: W = 3, R = 3
      variant: {r: 3}
      explanation: >-
        Only two nodes are outside Ann’s three, and Ken now waits for three. So at least one of his must be one of
        hers, whichever respond first. Here it is Oregon, and he takes its page because that has the later timestamp.

        That is the rule R + W > N: every read quorum overlaps every write quorum, so a read gets the acknowledged
        write, or one with a later timestamp.
    - id: w2-r3
      label: W = 2, R = 3
      variant: {w: 2, r: 3}
      explanation: >-
        R + W is not more than 5, so the sets meet in Oregon only by luck. If the link to Oregon were slow too, Ann’s
        two nodes would be Virginia and Frankfurt, and Ken would get the old page.
    - id: w5-r1
      label: W = 5, R = 1
      variant: {w: 5, r: 1}
      explanation: >-
        R + W is 6, so the sets must meet. Ken’s own node is enough for his read, but Ann waits for the slowest node,
        as in “Near and far”.
    - id: w1-r5
      label: W = 1, R = 5
      variant: {w: 1, r: 5}
      explanation: R + W is 6 again. Now Ann’s own node is enough for her write, and Ken waits for the slowest node.
  cost:
    id: read
    text: >-
      A request waits for the slowest node of its quorum. If the sets are to overlap, a smaller W needs a larger R, so
      faster writes mean slower reads.
  check:
    text: W and R are 3, and all links are fast, but Oregon and Frankfurt lose power. What does Ken get now?
    choices:
      - {text: The new page, if: [new]}
      - {text: The old page, if: [old]}
      - {text: An error, if: [error]}
    variant: {r: 3, scene: check}
    answer: 0
    explanation: >-
      Any three nodes will do, so any two may be down. That is why majorities are the usual choice: with W = 5 or
      R = 5, one dead node would stop all writes or all reads. With a third node down, or for somebody who can reach
      only two, every request would fail.
  elsewhere:
    - system: Cassandra
      setting: the consistency levels ONE, QUORUM and ALL
      url: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
  terms:
    - name: Quorum
      definition: >-
        A set of nodes that a request waits for. Of N replicas, a write waits for W, and a read for R. If R + W > N,
        the two sets always share a node. In hearsay, the app asks the nodes and counts their responses.
    - name: Majority
      definition: More than half of the nodes. Any two majorities share a node.
  source:
    paper:
      authors: David K. Gifford
      title: Weighted Voting for Replicated Data
      published: SOSP 1979
      url: https://doi.org/10.1145/800215.806583
      note: It introduces read and write quorums that must overlap.
