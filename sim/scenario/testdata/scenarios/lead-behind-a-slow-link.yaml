# The clocks of nyc were an hour ahead. The other nodes learn of that over a link of 4 s, most of
# them over two hops, so their cluster time runs behind, and old timestamps seem new to them. Their
# staleness must be honest even when the clocks have been right for over 30 s.
scenario: v1
name: lead-behind-a-slow-link
seeds: 2
topology: {regions: [{id: fra, nodes: 3}, {id: nyc, nodes: 3}, {id: tokyo, nodes: 2}]}
time: {run: 85s, formed: true}
workload: {sessions: 16, place: by-node, arrival: {rate: 40/s}, keys: {count: 10}, mix: {get: 70%, put: 30%}, write: local}
faults:
  - {at: 1s, for: 30s, do: net.isolate, on: nyc}
  - {at: 24s, for: 5s, do: clock.step, by: 1h, on: nyc}
  - {at: 30s, for: 55s, do: net.delay, by: 4s, link: "nyc -> all_but(nyc)"}
assert:
  - {always: contract}
  - {expect: hlc_bounded.violated, on: fra, after: 62s, ge: 100%}
  - {expect: staleness, quantile: 100%, on: fra, after: 62s, ge: 3s}
