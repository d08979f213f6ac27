# The Prometheus configuration for the containers of compose.yaml.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: hearsay
    static_configs:
      - targets: ["us-east-1:8704", "us-east-2:8704", "eu-west-1:8704", "eu-west-2:8704", "ap-northeast-1:8704", "ap-northeast-2:8704"]
    # The nodes of the large profile are targets only while their containers exist.
    dns_sd_configs:
      - type: A
        port: 8704
        names: [us-east-3, eu-west-3, ap-northeast-3, sa-east-1, sa-east-2, sa-east-3, ap-south-1, ap-south-2, ap-south-3]
