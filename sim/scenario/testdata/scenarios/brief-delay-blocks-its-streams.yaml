scenario: v1
name: brief-delay-blocks-its-streams
doc: >
  Two delays end after half a second, but later writes wait behind the messages that they hold, for
  longer than the propagation bound. The store is not at fault.
time: 3s
topology: {regions: [fra, nyc, tokyo]}
store: {bound: 5s}
faults:
  - {at: 1s, for: 500ms, do: net.delay, by: 7s}
  - {at: 1s, for: 500ms, do: net.delay, by: 7s}
assert: [{always: contract}]
