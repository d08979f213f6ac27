# Provisions the Prometheus of compose.yaml. Grafana reads this file from /etc/grafana/provisioning/datasources.
apiVersion: 1
datasources:
  - name: Prometheus
    uid: prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    jsonData:
      timeInterval: 5s # the scrape interval
