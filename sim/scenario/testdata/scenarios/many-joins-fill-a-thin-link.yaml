# Sixteen nodes join within a second, behind a thin link. Each epoch is sent to every member twice,
# so they must share a few epochs. With one for nearly each node, the nodes adopt over 300 in all.
scenario: v1
name: many-joins-fill-a-thin-link
seeds: 2
topology: {regions: [{id: us-east, nodes: 19}, {id: eu-central, nodes: 17}]}
network: {bandwidth: {inter_region: 1Mbit, queue: 1MiB}}
time: {warmup: 1s, run: 6s, formed: true}
workload: {sessions: 4, arrival: {rate: 10/s}, mix: {put: 100%}, write: local}
faults:
  - {at: 500ms, do: member.join, on: eu-central-2}
  - {at: 560ms, do: member.join, on: eu-central-3}
  - {at: 620ms, do: member.join, on: eu-central-4}
  - {at: 680ms, do: member.join, on: eu-central-5}
  - {at: 740ms, do: member.join, on: eu-central-6}
  - {at: 800ms, do: member.join, on: eu-central-7}
  - {at: 860ms, do: member.join, on: eu-central-8}
  - {at: 920ms, do: member.join, on: eu-central-9}
  - {at: 980ms, do: member.join, on: eu-central-10}
  - {at: 1040ms, do: member.join, on: eu-central-11}
  - {at: 1100ms, do: member.join, on: eu-central-12}
  - {at: 1160ms, do: member.join, on: eu-central-13}
  - {at: 1220ms, do: member.join, on: eu-central-14}
  - {at: 1280ms, do: member.join, on: eu-central-15}
  - {at: 1340ms, do: member.join, on: eu-central-16}
  - {at: 1400ms, do: member.join, on: eu-central-17}
assert: [{always: contract}, {expect: event.epoch_adopted, le: 220}]
