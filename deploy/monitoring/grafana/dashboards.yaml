# Provisions the dashboards in a directory. Grafana reads this file from /etc/grafana/provisioning/dashboards.
apiVersion: 1
providers:
  - name: hearsay
    type: file
    options:
      path: /etc/grafana/dashboards
