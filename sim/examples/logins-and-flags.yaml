scenario: v1
name: logins-and-flags
doc: >
  Logins and feature flags move to five regions, and one of them is cut off for 15 s. How often do
  users who move miss their own login, what does a bookmark cost them, and how old do the flags get?
seeds: 5
time: {formed: true, warmup: 2s, run: 45s}
vary: {bookmark: [none, read-your-writes]}
topology: {regions: [us-east, eu-west, ap-northeast, sa-east, ap-south]}
workload:
  - name: logins
    sessions: 100
    arrival: 100/s
    keys: {own: true, prefix: login}
    mix: {get: 70%, put: 30%}
    roam: exp(10s)
    session: {bookmark: "${bookmark}"}
  - {name: editor, sessions: 1, weights: {us-east: 1}, arrival: 1/s, keys: {count: 5, prefix: flag}, mix: {put: 100%}}
  - {name: flags, arrival: 50/s, keys: {count: 5, prefix: flag}, mix: {get: 100%}}
faults:
  - {id: cut, at: 20s, for: 15s, do: net.cut, on: ap-northeast}
assert:
  - {always: read_your_writes, workload: logins, when: {bookmark: read-your-writes}}
  - {expect: conflicts, workload: editor, le: 0%}
  - {measure: read_your_writes.violated, workload: logins, within: 20s}
  - {measure: read_your_writes.violated, workload: logins, after: 20s, within: 15s}
  - {measure: availability, workload: logins, after: 20s, within: 15s}
  - {measure: staleness, workload: flags, quantile: max}
