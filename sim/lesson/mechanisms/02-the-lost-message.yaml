scenario: v1
name: the-lost-message
doc: >-
  Ann moves a meeting from room 4 to room 9 in Virginia, and the push to Tokyo gets lost. Virginia gets no ack. It
  would try another node in Tokyo, but there is none. Nobody writes anything else. Two seconds later, Ben reads in
  Tokyo.
time: {run: 2100ms}
noise: true
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {interval: [1s, 200ms, 100ms], scene: [main, check]}
store: {status_interval: "${interval}"}
script:
  steps:
    # These writes give the version vectors a different number for each origin.
    - {at: -3000ms, who: Eva, node: eu-central-1, do: put, key: room, value: Room 1}
    - {at: -2850ms, who: Eva, node: eu-central-1, do: put, key: room, value: Room 2}
    - {at: -2700ms, who: Eva, node: eu-central-1, do: put, key: room, value: Room 3}
    - {at: -2550ms, who: Eva, node: eu-central-1, do: put, key: room, value: Room 5}
    - {at: -2200ms, who: Ben, node: ap-northeast-1, do: put, key: room, value: Room 6}
    - {at: -2050ms, who: Ben, node: ap-northeast-1, do: put, key: room, value: Room 7}
    - {at: -1900ms, who: Ben, node: ap-northeast-1, do: put, key: room, value: Room 8}
    - {at: -1500ms, who: Ann, node: us-east-1, do: put, key: room, value: Room 4}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: room, value: Room 9}
    - {at: 111ms, who: Ann, node: us-east-1, do: put, key: time, value: Noon, when: {scene: check}}
    - {at: 2020ms, who: Ben, node: ap-northeast-1, do: get, key: room, when: {scene: main}}
faults:
  # A slow disk can delay the message by up to 80 ms.
  - {at: 0s, for: 110ms, do: net.half_open, link: "us-east-1 -> ap-northeast-1"}

lesson:
  kind: lesson
  title: The lost message
  concept: Anti-entropy with version vectors
  terms:
    - name: Anti-entropy
      definition: >-
        Gossip in which nodes regularly compare what they have, and exchange what is missing. It never stops, so it
        eventually repairs every lost message.
    - name: Version vector
      definition: >-
        One number for each node that accepts writes. The number n means that a replica has all of that node’s writes
        up to the nth.
  topic: repair
  show: [protocol, vectors]
  question:
    text: Which room does Ben get?
    choices:
      - {text: Room 4, if: [Room 4]}
      - {text: Room 9, if: [Room 9]}
  slider: Time between statuses
  settings:
    - id: 1s
      label: 1 second
      answer: 1
      explanation: >-
        Every node numbers the writes that it accepts. For each such origin, a replica keeps one number: “I have all
        its writes up to this one.” That list is a version vector.

        Nodes regularly send each other their vectors, in a message called a status. A higher number tells Tokyo which
        write to fetch, or pull. This repair is called anti-entropy.
    - id: 200ms
      label: 200 ms
      variant: {interval: 200ms}
      explanation: >-
        This is hearsay’s default. Tokyo now notices the loss within a fraction of a second. A status or a pull
        can get lost too, but that only delays the repair, because another one follows.
    - id: 100ms
      label: 100 ms
      variant: {interval: 100ms}
      explanation: >-
        Twice as many statuses now gain little. The status, the pull and the write each have to travel to or
        from Tokyo, and no setting shortens those three trips.
  cost:
    id: statuses
    text: >-
      Statuses are sent all the time, even when nothing is written and nothing is lost. They are small, though,
      because a version vector has one number per node, however many keys there are.
  check:
    text: >-
      Tokyo has Virginia’s write #1, and #2 gets lost. Then Ann writes the time of the meeting, and that write,
      #3, arrives. Which number does Tokyo keep for Virginia at that moment?
    choices:
      - {text: "1", if: [vector 1]}
      - {text: "2", if: [vector 2]}
      - {text: "3", if: [vector 3]}
    variant: {scene: check}
    answer: 0
    explanation: >-
      The number means “I have all writes up to here”, so it never skips one. If Tokyo said 3, no status would ever
      reveal that #2 is missing.

      Tokyo still stores #3. The gap in the numbers also reveals the loss, so Tokyo pulls without waiting for a
      status.
  source:
    paper:
      authors: Karin Petersen, Mike Spreitzer, Douglas Terry, Marvin Theimer and Alan Demers
      title: Flexible Update Propagation for Weakly Consistent Replication
      published: SOSP 1997
      url: https://doi.org/10.1145/268998.266711
      note: The nodes of the Bayou system compare version vectors, and send each other only the writes that are missing.
    code:
      - function: gossip.gaps.NotePeerHas
        note: >-
          A node runs this function for each number in a status. A dot is a node’s name with such a number,
          and the comparison `dot.Seq > g.applied.Through(dot.Origin)` is where the loss is noticed.
