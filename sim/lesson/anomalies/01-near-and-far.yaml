scenario: v1
name: near-and-far
doc: >-
  A website stores its page on five computers, called nodes, so that one is near every visitor. Each node holds a
  replica of the page. Ann writes a new page in Virginia, and the node acknowledges her write: it tells her “done”.
  Ken reads the page in Tokyo 40 milliseconds later.
time: {run: 3s}
noise: true
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
    - {id: us-west, name: Oregon, at: [45.8, -119.7]}
    - {id: sa-east, name: São Paulo, at: [-23.5, -46.6]}
network: {preset: wan/aws}
vary: {model: [eventual, all], scene: [main, check]}
script:
  model: ${model}
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: page, value: old}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: page, value: new}
    - {after: 40ms, who: Ken, node: ap-northeast-1, do: get, key: page, when: {scene: main}}
faults:
  - {at: 0s, for: 2500ms, do: proc.crash, on: sa-east-1, abrupt: true, when: {scene: check}}

lesson:
  kind: lesson
  title: Near and far
  concept: Eventual consistency
  anomaly: linearizable
  question:
    text: Which page does Ken see?
    choices:
      - {text: The new page, if: [new]}
      - {text: The old page, if: [old]}
  settings:
    - id: eventual
      label: Acknowledge at once
      answer: 1
      explanation: >-
        Virginia acknowledged the write as soon as its own replica had changed. The write needs about 80
        milliseconds to reach Tokyo, and Ken read sooner, so his read was stale. Nothing is broken, and a moment
        later all replicas agree. This is called eventual consistency.
    - id: all
      label: Wait for every node
      code: "Hearsay-Write: all"
      variant: {model: all}
      answer: 0
      explanation: >-
        Now Virginia acknowledges the write only after every node has the new page. Ken again reads 40 milliseconds
        after that, when no replica has the old page. The app asks for this with a header, a line that it sends with
        its request. Every name here that begins with “Hearsay-” is such a header.
  cost:
    id: write
    text: >-
      On every write, Ann waits for a message to the farthest node and back. So even on a healthy network, a system
      must choose between short waits (low latency) and up-to-date reads (consistency). “The broken cable” returns
      to this choice, which is part of a rule called PACELC.
  check:
    text: Ann still waits for every node. But the one in São Paulo has lost power. Is her write acknowledged?
    choices:
      - {text: "Yes, four of five nodes have it", if: [ok]}
      - {text: "No, she waits until she gives up", if: [error]}
    variant: {model: all, scene: check}
    answer: 1
    explanation: >-
      Four nodes have the new page, but the fifth never responds. The write is not undone: it is only never
      acknowledged. One dead node now holds up every write in the world. That is why few systems wait for all. Some
      wait for a majority, called a quorum, and make every read ask a majority too, which makes reads slower as
      well. “Enough replicas” shows how that works.
  elsewhere:
    - system: Cassandra
      setting: writes at consistency level ALL
      url: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
  terms:
    - name: Node
      definition: One of the computers that together run a distributed system. Nodes communicate only by messages.
    - name: Replica
      definition: >-
        The data as one node holds it. The word is also used for that node. In this course, every node has a replica
        of every key.
    - name: Key
      definition: The name under which a value is stored. A write sets the value of a key, and a read returns it.
    - name: Acknowledgement
      definition: >-
        The response that a write has succeeded. How many replicas have the write by then depends on the system and
        its settings.
    - name: Stale read
      definition: A read that misses a write which was acknowledged before the read began.
    - name: Eventual consistency
      definition: >-
        The guarantee that all replicas converge to the same values if writes stop and messages get through. It says
        neither how soon, nor what reads return until then.
