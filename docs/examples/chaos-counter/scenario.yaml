scenario: v1
name: counter
doc: Does the application count every visit, although regions are partitioned and connections break?
time: {warmup: 2s, run: 5s}
topology:
  regions:
    - {id: fra, at: [50.1, 8.7], nodes: 2}
    - {id: nyc, at: [40.7, -74.0], nodes: 1}
faults:
  - {at: 1s, for: 2s, do: net.cut, link: "fra <-> nyc"}
  - {at: 2s, for: 2s, do: client.lost_response, on: all, p: 20%}
  - {at: 3s, for: 1s, do: client.reset, on: all, p: 20%}
