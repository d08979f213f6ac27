# The clock of fra gains an hour behind a partition, where fra goes on accepting writes. When nyc
# later deletes one of their keys, the deletion must win.
scenario: v1
name: delete-follows-a-write-from-the-future
seeds: 2
topology: {regions: [fra, nyc, tokyo]}
faults:
  - {at: 2s, for: 38s, do: net.isolate, on: fra}
  - {at: 24s, for: 9s, do: clock.step, by: 1h, on: fra}
script:
  steps:
    - {at: 31s, who: Ann, node: fra-1, do: put, key: cart, value: full}
    - {at: 36s, who: Ann, node: fra-1, do: put, key: address, value: home}
    - {at: 43s, who: Ann, node: nyc-1, do: get, key: cart}
    - {at: 44s, who: Ann, node: nyc-1, do: delete, key: cart}
    - {at: 65s, who: Ann, node: nyc-1, do: get, key: cart}
assert:
  - {always: contract}
  - {always: read_your_writes}
  - {always: no_lww_inversion}
  - {expect: availability, ge: 100%}
