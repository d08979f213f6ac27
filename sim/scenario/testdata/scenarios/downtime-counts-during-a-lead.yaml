# A clock has put the timestamps an hour ahead. tokyo, whose clock is correct, is then down for half
# a minute, and starts behind a partition. It must count its downtime, or its write loses to an
# earlier one.
scenario: v1
name: downtime-counts-during-a-lead
seeds: 2
topology: {regions: [fra, nyc, tokyo]}
faults:
  - {at: 2s, for: 38s, do: net.isolate, on: fra}
  - {at: 24s, for: 9s, do: clock.step, by: 1h, on: fra}
  - {at: 75s, for: 30s, do: proc.stop, on: tokyo}
  - {at: 95s, for: 35s, do: net.isolate, on: tokyo}
script:
  steps:
    - {at: 31s, who: Ann, node: fra-1, do: put, key: cart, value: full}
    - {at: 111s, who: Ann, node: nyc-1, do: put, key: day, value: Monday}
    - {at: 115s, who: Ben, node: tokyo-1, do: put, key: day, value: Friday}
    - {at: 140s, who: Ann, node: nyc-1, do: get, key: day}
assert:
  - {always: contract}
  - {always: no_lww_inversion}
  - {expect: availability, ge: 100%}
