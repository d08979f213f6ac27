# All nodes are off for 18 hours, and tokyo stays off. fra starts behind a partition, so no majority
# confirms that the time has passed. Both nodes must accept writes, and the later write must win.
scenario: v1
name: restart-after-a-night-without-a-member
seeds: 1
topology: {regions: [fra, nyc, tokyo]}
faults:
  - {at: 4s, for: 18h, do: proc.stop, on: all_but(tokyo)}
  - {at: 4s, do: proc.stop, on: tokyo}
  - {at: 18h, for: 35s, do: net.isolate, on: fra}
script:
  steps:
    - {at: 2s, who: Ann, node: fra-1, do: put, key: day, value: Sunday}
    - {at: 18h14s, who: Ann, node: nyc-1, do: put, key: day, value: Monday}
    - {at: 18h16s, who: Ben, node: fra-1, do: put, key: day, value: Friday}
    - {at: 18h45s, who: Ann, node: nyc-1, do: get, key: day}
assert:
  - {always: contract}
  - {always: no_lww_inversion}
  - {expect: availability, ge: 100%}
