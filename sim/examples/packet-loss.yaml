scenario: v1
name: packet-loss
doc: >
  Links lose messages in bursts, from none up to a sixth of them, and duplicate and delay others for
  the whole run. How much longer does a write take to reach all nodes?
seeds: {from: 1, count: 3}
time: {run: 20s}
# The probability that a burst begins. With 5%, links spend a fifth of the time in bursts.
vary: {burst: [0%, 1%, 3%, 5%]}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}, {id: c, at: [35.7, 139.7], nodes: 2}]}
network:
  transport: datagram
  loss: {model: gilbert-elliott, p_bad: "${burst}", p_recover: 20%, loss_bad: 80%}
workload: {sessions: 20, arrival: {rate: 50/s}}
faults:
  - {at: 0s, for: 20s, do: net.dup, p: 10%}
  - {at: 0s, for: 20s, do: net.reorder, p: 20%, window: 300ms}
assert:
  - {always: contract}
  - {always: no_thin_air_reads}
  - {always: convergence}
  - {expect: propagation, quantile: [50%, 99%], le: 3s}
