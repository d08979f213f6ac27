# A flow is a few steps that each arrival performs on one key. Without "keys", that key is new.
scenario: v1
name: retry-until-found
doc: A request saves a row, and a job in another region looks for it twice a second. The replicas lag by 1 to 3 s. How many tries does the job need?
vary: {tries: [2, 4, 5, 7]}
seeds: 100
time: {run: 6s}
topology: {regions: [us-east, eu-west]}
# Each seed draws one lag from the range.
faults: [{do: net.delay, by: 1s..3s, only_replication: true}]
workload:
  arrival: 5/s
  steps:
    - {do: put}
    # A get ends as found, not_found or failed. An outcome gives your own name to such a result.
    - after: 500ms
      node: other_region
      do: get
      retry: not_found
      tries: "${tries}"
      outcome: {not_found: Jobs that give up}
