scenario: v1
name: new-then-old
doc: >-
  A page is on three nodes, with W = 2 and R = 2, so the quorums overlap. Ann writes a new page in Virginia, whose
  replication to Europe is slow. While she waits, Ben reads in Virginia. He then calls Ken, who reads in Frankfurt.
time: {run: 3s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-west, name: Ireland, at: [53.3, -6.3]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
vary: {model: [quorum, quorum-write-back], scene: [main, check]}
script:
  model: ${model}
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: page, value: old}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: page, value: new, when: {scene: main}}
    - {at: 60ms, who: Ben, node: us-east-1, do: get, key: page, when: {scene: main}}
    - {after: 50ms, who: Ken, node: eu-central-1, do: get, key: page, when: {scene: main}}
    - {at: 20ms, who: Ken, node: eu-central-1, do: put, key: page, value: first, when: {scene: check}}
    - {after: 10ms, who: Ann, node: us-east-1, do: put, key: page, value: second, when: {scene: check}}
    - {after: 60ms, who: Ben, node: us-east-1, do: get, key: page, when: {scene: check}}
faults:
  - {at: 0s, do: net.delay, link: "us-east-1 -> all", by: 250ms, only_replication: true, when: {scene: main}}
  - {at: 0s, do: clock.step, on: eu-central-1, by: 200ms, when: {scene: check}}

lesson:
  kind: lesson
  title: The phone call
  concept: Overlap and linearizability
  anomaly: linearizable
  question:
    text: Ben sees the new page. Which page does Ken see after that?
    choices:
      - {text: The new page, if: [new]}
      - {text: The old page, if: [old]}
  settings:
    - id: quorum
      label: Two of three
      answer: 1
      explanation: >-
        R + W > N protects only a write that is acknowledged. When Ken read, Ann was still waiting, and only Virginia
        had her page. Ben’s two nodes included Virginia, and Ken’s did not.

        Either result alone would be allowed while the write is under way. But with a single replica, the old page
        could never follow the new one, so this is not linearizable.
    - id: write-back
      label: A write-back by the reader
      variant: {model: quorum-write-back}
      answer: 0
      explanation: >-
        Ben’s two responses differ, so he does not accept the new page until W = 2 nodes have it, which are marked
        “W Ben”. Every later read quorum overlaps those two, so Ken cannot get the old page.

        This is called a write-back, because in most systems Ben would send the page to the nodes himself. In hearsay,
        he waits until replication has brought it there.
  cost: {id: read, text: A read that meets an unfinished write needs a second round.}
  check:
    text: >-
      Readers still write back, and the links are fast, but Frankfurt’s clock is 200 ms ahead. Ken writes “first”
      there. After that is acknowledged, Ann writes “second” in Virginia. What does Ben then read?
    choices:
      - {text: “first”, if: [first]}
      - {text: “second”, if: [second]}
    variant: {model: quorum-write-back, scene: check}
    answer: 0
    explanation: >-
      Frankfurt’s fast clock stamped “first” with 220 ms. Virginia had not received it yet, and stamped “second” with
      59 ms. A node also confirms a write that loses there, so Ann got her quorum. But the later timestamp wins, as in
      “Two clocks”.

      A writer must therefore first read from R nodes, and use a timestamp above all that it finds. With this and the
      write-back, each key is linearizable. The algorithm is called ABD, after its authors.
  terms:
    - name: Overlap
      definition: >-
        The property that every read quorum shares a node with every write quorum. A read then gets each acknowledged
        write, or one with a later timestamp. That says nothing about a write that is still under way.
    - name: Write-back
      definition: >-
        The second round of a read, which ensures that a write quorum has the value before the read returns it. No
        later read can then return an older value.
    - name: ABD
      definition: >-
        An algorithm that makes a key linearizable with overlapping quorums, and without a primary. A read writes back,
        and a write first reads the latest timestamp. It does not prevent lost updates.
  source:
    paper:
      authors: Hagit Attiya, Amotz Bar-Noy and Danny Dolev
      title: Sharing Memory Robustly in Message-Passing Systems
      published: Journal of the ACM, 1995
      url: https://doi.org/10.1145/200836.200869
      note: It has the write-back, for one writer. Lynch and Shvartsman added the first read, for several writers, in 1997.
