# A flow is a few steps that each arrival performs on one key. Here the key is a session's token.
scenario: v1
name: token-after-logout
doc: A user logs in, uses the token in another region, and logs out 5 s later. For how long does that region still accept the token, with the caches of Workers KV?
vary: {cache_ttl: [30s, 60s, 120s]}
seeds: 3
topology: {regions: [us-east, eu-west]}
store: {profile: workers-kv}
workload:
  arrival: 1/s
  cache_ttl: "${cache_ttl}"
  steps:
    - {do: put}
    - {after: 1s, node: other_region, do: get}
    - {after: 5s, do: delete}
    - {after: 1s, node: other_region, do: get, retry: found, tries: 130, outcome: {not_found: Refused}}
assert:
  - {measure: time_until, outcome: Refused, quantile: p50, label: Time for which the token outlives the logout}
