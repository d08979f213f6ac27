scenario: v1
name: the-login-test
doc: >-
  Ann’s test creates an account in Virginia, sleeps for a second, and logs in at Frankfurt. It has passed a
  thousand times. But on a bad day, a save may need a minute or more to show elsewhere. Today the servers run
  in a test mode that imitates such a day on purpose.
time: {run: 2s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5]}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
network: {preset: wan/aws}
vary: {profile: [adversarial, fast], model: [eventual, causal]}
store: {profile: "${profile}"}
script:
  model: ${model}
  steps:
    - {at: 20ms, who: Ann, node: us-east-1, do: put, key: account, value: active}
    - {after: 1s, who: Ann, node: eu-central-1, do: get, key: account, when: {model: eventual}}
    - {after: 35ms, who: Ann, node: eu-central-1, do: get, key: account, when: {model: causal}}

lesson:
  kind: lesson
  title: The login test
  anomaly: read_your_writes
  question:
    text: Does the login work?
    choices:
      - {text: "No, the account is missing", if: [nothing]}
      - {text: "Yes, a second is plenty", if: [active]}
  settings:
    - id: sleep
      label: Sleep and hope
      code: --profile adversarial
      answer: 0
      explanation: >-
        The code relied on what usually happens, not on what is guaranteed. In production, a bad day finds such
        a bug. Here Frankfurt already had the account. The test mode hid it, so that a test finds the bug
        first. A server runs in that mode with “--profile adversarial”.
    - id: bookmark
      label: Replace the sleep with a bookmark
      code: Hearsay-Bookmark
      variant: {model: causal}
      answer: 1
      explanation: >-
        The login now says which save it needs. Frankfurt waits exactly until it has the account, and may not
        hide it. The code no longer depends on luck.
  price:
    id: read
    text: >-
      The app must carry the bookmark, perhaps in a cookie. The read itself now waits a little, as the chart
      shows. In return, the whole second of sleep before it is gone.
  check:
    text: >-
      Ann puts the sleep back, and removes the bookmark. She turns the test mode off, so the servers hide
      nothing. Does the test find the bug?
    choices:
      - {text: "Yes, the login fails", if: [nothing]}
      - {text: "No, the test passes", if: [active]}
    variant: {profile: fast}
    answer: 1
    explanation: >-
      The bug is still there, and the test is green. So test against the worst that your store may do. The
      command “hearsay worker test” does that for a Worker, a program that runs on Cloudflare’s servers.
  elsewhere:
    - system: Workers KV
      setting: changes may take a minute or more to show elsewhere
      url: https://developers.cloudflare.com/kv/concepts/how-kv-works/
    - system: Cloudflare D1
      setting: sessions with bookmarks
      url: https://developers.cloudflare.com/d1/best-practices/read-replication/
