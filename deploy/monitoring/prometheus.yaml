# A Prometheus configuration for a cluster with TLS and tokens. Replace the targets by the monitor ports of your nodes, and
# put these files beside this one:
#
#   ca.crt          the certificate of the cluster's CA
#   metrics.token   the output of 'hearsay token create prometheus --scope metrics'
#
# For nodes that run with --insecure, remove scheme, tls_config and authorization.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: hearsay # the alert HearsayScrapeFailing needs a name that contains "hearsay"
    scheme: https
    tls_config:
      ca_file: ca.crt
      server_name: peer.hearsay.internal # every node's certificate has this name, whatever its address
    authorization:
      credentials_file: metrics.token
    static_configs:
      - targets: ["10.0.0.1:8704", "10.0.1.1:8704", "10.0.2.1:8704"]
