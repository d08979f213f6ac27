scenario: v1
name: two-people-one-cart
doc: >-
  Ann and Ken share a shopping cart, which is one value under one key. Both read it and see tea. Ann adds milk in
  Virginia. The link to Tokyo is slow today, and before her write arrives there, Ken adds eggs.
time: {run: 1500ms}
noise: true
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {model: [eventual, all], ken: [early, late], ann: [adds, replaces]}
script:
  model: ${model}
  steps:
    - {at: -1500ms, who: Ann, node: us-east-1, do: put, key: cart, value: tea}
    - {at: 10ms, who: Ann, node: us-east-1, do: get, key: cart}
    - {at: 10ms, who: Ken, node: ap-northeast-1, do: get, key: cart, when: {ken: early}}
    - {at: 110ms, who: Ann, node: us-east-1, do: put, key: cart, value: "milk, tea", when: {ann: adds}}
    - {at: 110ms, who: Ann, node: us-east-1, do: put, key: cart, value: milk, when: {ann: replaces}}
    - {at: 280ms, who: Ken, node: ap-northeast-1, do: put, key: cart, value: "eggs, tea", when: {ken: early}}
    - {at: 550ms, who: Ken, node: ap-northeast-1, do: get, key: cart, when: {ken: late}}
    - {at: 650ms, who: Ken, node: ap-northeast-1, do: put, key: cart, value: "eggs, milk, tea", when: {ken: late}}
    - {after: 300ms, who: Ann, node: us-east-1, do: get, key: cart}
faults:
  - {at: 0s, for: 1500ms, do: net.delay, link: "us-east-1 -> ap-northeast-1", by: 200ms}

lesson:
  kind: lesson
  title: Two people, one cart
  concept: Lost updates, last writer wins and siblings
  terms:
    - name: Lost update
      definition: >-
        A client reads a key and writes it back changed, and thereby replaces a write that its read had not returned.
        Two concurrent writes without reads are a conflict, but not a lost update.
    - name: Siblings
      definition: >-
        Concurrent values of one key, which a store keeps side by side until a client writes their merge. Such a key
        is called a multi-value register. Dynamo and Riak have them; hearsay does not.
  topic: siblings
  question:
    text: What is in the cart once all replicas agree?
    choices:
      - {text: "Eggs, milk and tea", if: ["eggs, milk, tea"]}
      - {text: Milk and tea, if: ["milk, tea"]}
      - {text: Eggs and tea, if: ["eggs, tea"]}
  slider: The two writes
  settings:
    - id: concurrent
      label: Cross on the way
      answer: 2
      explanation: >-
        Both read the cart and wrote all of it back, and neither vector includes the other. Last writer wins keeps the
        later cart, and Ann’s milk vanishes without an error. This is a lost update.

        Amazon’s Dynamo would keep both carts, as siblings, and the next reader would merge them. hearsay has no
        siblings, so that part of the picture is a what-if.
    - id: all
      label: Wait for every node
      variant: {model: all}
      explanation: >-
        Waiting does not help. Both had read the cart before either wrote, so the writes are slower and still
        concurrent.

        Preventing that takes compare-and-set, “write only if unchanged”, for which the nodes would have to agree on
        each write before accepting it.
    - id: in-turn
      label: Take turns
      variant: {ken: late}
      explanation: >-
        Ken now reads Ann’s cart before he writes, and the vectors show that her write happens before his. A store
        with siblings would discard her value too. The two rules differ only for concurrent writes.
  cost:
    id: siblings
    text: >-
      Last writer wins keeps one value and loses updates. Siblings lose none, provided that each write carries the
      vector that its author read. But a key then holds several values, and every program that reads it must know
      how to merge them.
  check:
    text: >-
      The writes cross again, but Ann takes the tea out as she adds her milk. Suppose that the nodes kept siblings,
      and the app merged them by keeping every item that is in either cart. What would be in the cart?
    choices:
      - {text: Eggs and milk, if: ["merged eggs, milk"]}
      - {text: "Eggs, milk and tea", if: ["merged eggs, milk, tea"]}
      - {text: Eggs and tea, if: ["merged eggs, tea"]}
    variant: {ann: replaces}
    answer: 1
    explanation: >-
      The tea is back. From the two carts alone, the app cannot tell whether Ann removed it or Ken added it. Dynamo’s
      authors report exactly this flaw.

      A correct merge needs data that was designed for merging, which is the subject of the next two lessons.
  source:
    paper:
      authors: Giuseppe DeCandia and others
      title: "Dynamo: Amazon’s Highly Available Key-value Store"
      published: SOSP 2007
      url: https://doi.org/10.1145/1294261.1294281
      note: Section 4.4 has the shopping cart, and the vectors that decide which versions to keep.
    code:
      - function: node.conflicts.record
        note: >-
          hearsay does notice the conflict, with `winner.Saw(loser.Version)`. It reports both values to the
          operator, but stores only the winner.
  elsewhere:
    - system: Cassandra
      setting: the last write wins
      url: https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html
