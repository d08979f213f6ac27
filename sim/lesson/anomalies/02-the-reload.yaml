scenario: v1
name: the-reload
doc: >-
  Ann changes her status from “busy” to “free” in Virginia. The app reloads at once. Her phone has just
  switched networks, so the reload goes to Frankfurt.
time: {run: 1s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {model: [eventual, read-your-writes], scene: [main, check]}
script:
  model: ${model}
  steps:
    - {at: -1s, who: Ann, node: us-east-1, do: put, key: status, value: busy}
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: status, value: free}
    - {after: 35ms, who: Ann, node: eu-central-1, do: get, key: status, when: {scene: main}}
    - {after: 35ms, who: Ben, node: eu-central-1, do: get, key: status, when: {scene: check}}

lesson:
  kind: lesson
  title: The reload
  anomaly: read_your_writes
  question:
    text: Which status does Ann see?
    choices:
      - {text: "“busy”, as before", if: [busy]}
      - {text: "“free”, as she just saved", if: [free]}
  settings:
    - id: eventual
      label: Just ask
      answer: 0
      explanation: >-
        Ann got to Frankfurt before her own edit did. Frankfurt cannot know that it is missing something, so
        it responds with its old copy. To Ann, the edit looks lost.
    - id: bookmark
      label: Carry a bookmark
      code: Hearsay-Bookmark
      variant: {model: read-your-writes}
      answer: 1
      explanation: >-
        With “saved”, Ann gets a bookmark: a short note that names her edit. Her app shows it to Frankfurt,
        and Frankfurt waits for that edit before it responds. This guarantee is called read-your-writes.
  price:
    id: read
    text: Saving stays fast. A read waits, but only if its server is behind the bookmark.
  check:
    text: >-
      Ann saves and gets her bookmark. This time her friend Ben looks in Frankfurt, just as quickly. What does
      he see?
    choices:
      - {text: “busy”, if: [busy]}
      - {text: “free”, if: [free]}
    variant: {model: read-your-writes, scene: check}
    answer: 0
    explanation: >-
      A bookmark protects only the person who carries it. Ben does not have Ann’s, so Frankfurt sees no reason
      to wait.
  elsewhere:
    - system: Cloudflare D1
      setting: sessions with bookmarks
      url: https://developers.cloudflare.com/d1/best-practices/read-replication/
    - system: Azure Cosmos DB
      setting: session consistency
      url: https://learn.microsoft.com/azure/cosmos-db/consistency-levels
