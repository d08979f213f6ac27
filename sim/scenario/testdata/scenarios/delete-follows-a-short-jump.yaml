# In a cluster of two, no majority can outvote a clock. One of them gains 45 s for a moment, and its
# node accepts a write. A deletion on the other node, well within those 45 s, must win.
scenario: v1
name: delete-follows-a-short-jump
seeds: 2
topology: {regions: [fra, nyc]}
faults: [{at: 2s, for: 4s, do: clock.step, by: 45s, on: fra}]
script:
  steps:
    - {at: 4s, who: Ann, node: fra-1, do: put, key: cart, value: full}
    - {at: 12s, who: Ann, node: nyc-1, do: delete, key: cart}
    - {at: 80s, who: Ann, node: nyc-1, do: get, key: cart}
assert:
  - {always: contract}
  - {always: no_lww_inversion}
  - {expect: availability, ge: 100%}
