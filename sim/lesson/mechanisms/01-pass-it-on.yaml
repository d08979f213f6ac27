scenario: v1
name: pass-it-on
doc: >-
  Five cities have four nodes each. Ann writes a headline in Virginia, and her node tells the other three
  there. It also starts a rumour: every node that hears the rumour passes it on once, to one node that it
  picks at random. Later, Ben reads the headline in Tokyo.
time: {run: 1600ms}
noise: true
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5], nodes: 4}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7], nodes: 4}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7], nodes: 4}
    - {id: us-west, name: Oregon, at: [45.8, -119.7], nodes: 4}
    - {id: sa-east, name: São Paulo, at: [-23.5, -46.6], nodes: 4}
network: {preset: wan/aws}
vary:
  strategy: [epidemic fanout=1, epidemic fanout=2, epidemic fanout=3, epidemic fanout=6, broadcast, relay, pull]
  scene: [main, check]
# Statuses are rarer than by default, so that a rumour has mostly run its course before nodes begin to fetch.
store: {strategy: "${strategy}", status_interval: 500ms}
script:
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: headline, value: Sun, when: {scene: check}}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: headline, value: Snow!}
    - {at: 1500ms, who: Ben, node: ap-northeast-4, do: get, key: headline, when: {scene: main}}
    - {at: 720ms, who: Ben, node: ap-northeast-4, do: get, key: headline, when: {scene: check}}
faults:
  # This node is the relay of us-east-1 in its region.
  - {at: 0s, for: 1600ms, do: proc.pause, on: ap-northeast-2, when: {scene: check}}

lesson:
  kind: lesson
  title: Pass it on
  concept: Gossip (epidemic) protocols and failure detection
  terms:
    - name: Gossip
      definition: >-
        Spreading writes from node to node, like an infection. Such protocols are also called epidemic, and the two
        classic ones are rumour mongering and anti-entropy.
    - name: Rumour mongering
      definition: >-
        Gossip in which a node pushes a new write to random peers, and soon stops. It is fast, but sends duplicates
        and can miss nodes.
    - name: Fanout
      definition: The number of peers to which each node passes a rumour on.
    - name: Failure detection
      definition: >-
        Suspecting that a node has failed because its response is overdue. A timeout cannot tell a crashed node from
        a slow node or a lost message.
  topic: spreading
  question:
    text: How far does the rumour get?
    choices:
      - {text: To all 20 nodes, if: [all pushed]}
      - {text: Only to some of them, if: [some missed]}
  slider: How a write spreads
  settings:
    - id: fanout-1
      label: Rumour, fanout 1
      answer: 1
      explanation: >-
        Each node passes the write to one random node, so the fanout is 1. This is called rumour mongering.

        The rumour dies out at the first node that already knows it. The others get the write only later, when they
        ask for it.
    - id: fanout-2
      label: Rumour, fanout 2
      variant: {strategy: epidemic fanout=2}
      explanation: >-
        Every node now tells two others, so the rumour grows like an epidemic. Such protocols are called gossip.

        It usually still misses somebody, because towards the end most messages reach a node that already knows.
    - id: fanout-3
      label: Rumour, fanout 3
      variant: {strategy: epidemic fanout=3}
      explanation: >-
        With three, the rumour misses hardly anybody, but chance can still leave a node out. Most nodes hear
        the news more than once.

        The time to reach all nodes does not fall while even one is missed, because that node waits for its next
        comparison with a peer.
    - id: fanout-6
      label: Rumour, fanout 6
      variant: {strategy: epidemic fanout=6}
      explanation: >-
        A miss is now rare, and the news takes fewer hops. But most messages are wasted, and most of them travel
        between cities, because a random choice ignores the map.
    - id: broadcast
      label: Tell everybody
      variant: {strategy: broadcast}
      explanation: >-
        Ann’s node sends the write to each of the other 19 itself, which is called a broadcast. It takes one
        hop and wastes no message, but the same write travels to each city four times.
    - id: pull
      label: Wait to be asked
      variant: {strategy: pull}
      explanation: >-
        Nobody sends the write to another city unasked. Nodes regularly tell each other what they have, and fetch what
        they lack. This kind of gossip is called anti-entropy, and the next lesson shows how it works.

        It wastes little, but the news has to wait for the next round.
    - id: relay
      label: One relay per city
      variant: {strategy: relay}
      explanation: >-
        Ann’s node tells one node in each city, the relay, which tells its neighbours. The write travels to
        each city once, and takes only a short hop more than a broadcast. This is what hearsay does on real
        nodes.
  cost:
    id: far
    text: >-
      A rumour needs no plan and depends on no particular node, but pays for that with duplicates. Relays
      send little between cities, where traffic is slow and costs money, but each city then depends on one
      node.
  check:
    text: >-
      The write travels through relays, and the relay in Tokyo has just frozen. Ann changes the headline
      from “Sun” to “Snow!”, and 700 ms later Ben asks another node in Tokyo. What does he get?
    choices:
      - {text: “Snow!”, if: [Snow!]}
      - {text: “Sun”, if: [Sun]}
    variant: {strategy: relay, scene: check}
    answer: 0
    explanation: >-
      A relay has to confirm each write with an acknowledgement, or ack. When the ack is overdue, Ann’s node picks
      another relay in that city.

      This is failure detection by timeout. It cannot tell a dead node from a slow one, but here a wrong suspicion
      costs only a duplicate.
  source:
    paper:
      authors: Alan Demers and others
      title: Epidemic Algorithms for Replicated Database Maintenance
      published: PODC 1987
      url: https://doi.org/10.1145/41840.41841
      note: It compares telling everybody, rumours and anti-entropy, and works out how many nodes a rumour misses.
    code:
      - function: sim/strategy.epidemic.Heard
        note: >-
          This function chose the nodes in the rumour. If `push.Again` is set, the node tells nobody and
          the chain ends. Otherwise it tells `e.fanout` random peers.
