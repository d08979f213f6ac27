# Prometheus alert rules for hearsay. The annotation "runbook" of each alert is the path of its entry in this repository.
#
# The rules need no relabeling, so they work for static targets and under a Kubernetes ServiceMonitor. They get the names
# of nodes and clusters from hearsay_node_info. Clusters of the same name stay apart if their jobs or namespaces differ.
#
# Test changes with 'promtool test rules alerts_test.yaml'.
groups:
  - name: hearsay
    rules:
      # One series for each node that is being scraped. Prometheus can keep the series of a node's previous id for a few
      # minutes, and without topk that duplicate would make the rules below fail.
      - record: hearsay:node
        expr: |
          topk by (namespace, job, instance) (1,
            max by (namespace, job, instance, hearsay_cluster, id, name, region) (hearsay_node_info))

      # Nodes and the network.
      #
      # A node cannot tell a dead member from a partitioned one, but Prometheus can: it still scrapes the partitioned one.
      - alert: HearsayNodeDown
        expr: |
          max by (namespace, job, hearsay_cluster, peer, peer_region, peer_id) (
            hearsay_member_unreachable_seconds * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node)
          unless on (peer_id) label_replace(hearsay:node, "peer_id", "$1", "id", "(.*)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} of cluster {{ $labels.hearsay_cluster }} is reachable neither for other members nor for Prometheus."
          runbook: docs/runbook.md#a-node-is-down

      - alert: HearsayPartition
        expr: |
          count by (namespace, job, hearsay_cluster, region, peer_region) (
            hearsay_member_unreachable_seconds * on (namespace, job, instance) group_left (hearsay_cluster, region) hearsay:node
            and on (peer_id) label_replace(hearsay:node, "peer_id", "$1", "id", "(.*)"))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "In cluster {{ $labels.hearsay_cluster }}, nodes in {{ $labels.region }} cannot reach running nodes in {{ $labels.peer_region }}."
          runbook: docs/runbook.md#the-network-is-partitioned

      # A node that knows no cluster yet has epoch 0.
      - alert: HearsayMajorityLost
        expr: |
          max by (namespace, job, hearsay_cluster) (
            (hearsay_majority_reachable and hearsay_epoch > 0)
            * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No node of cluster {{ $labels.hearsay_cluster }} reaches a majority of the members, so none can be added or removed."
          runbook: docs/runbook.md#the-majority-is-lost

      # Kubernetes drops the targets of deleted pods, so there may not even be a series "up".
      - alert: HearsayClusterDown
        expr: |
          max by (namespace, job, hearsay_cluster) (max_over_time(hearsay:node[6h]))
          unless on (namespace, job, hearsay_cluster) hearsay:node
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus no longer reaches any node of cluster {{ $labels.hearsay_cluster }}."
          runbook: docs/runbook.md#prometheus-cannot-scrape-a-node

      # While members are unreachable, HearsayNodeDown is the better explanation.
      - alert: HearsayScrapeFailing
        expr: up{job=~".*hearsay.*"} == 0 unless on (namespace, job) hearsay_unreachable_members > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}, although no node reports a missing member."
          runbook: docs/runbook.md#prometheus-cannot-scrape-a-node

      - alert: HearsayNodeRestarting
        expr: |
          (changes(process_start_time_seconds[1h]) > 3)
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} of cluster {{ $labels.hearsay_cluster }} has restarted {{ $value }} times in an hour."
          runbook: docs/runbook.md#a-node-keeps-restarting

      - alert: HearsayLargeMessagesLost
        expr: (hearsay_lossy_peers > 0) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} of cluster {{ $labels.hearsay_cluster }} loses large messages, while small ones arrive."
          runbook: docs/runbook.md#large-values-do-not-arrive

      - alert: HearsayForeignCluster
        expr: (hearsay_foreign_nodes > 0) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} is connected to nodes of another cluster that is also named {{ $labels.hearsay_cluster }}."
          runbook: docs/runbook.md#two-clusters-have-the-same-name

      # Disks and clocks.
      - alert: HearsayDiskFull
        expr: (hearsay_disk_full == 1) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} is full, so the node rejects writes and falls behind."
          runbook: docs/runbook.md#a-disk-is-full

      # Both nodes of a pair report a mismatch, so this is one alert for the cluster.
      - alert: HearsayReplicasDiffer
        expr: |
          count by (namespace, job, hearsay_cluster) (
            (hearsay_replica_mismatches > 0) * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes of cluster {{ $labels.hearsay_cluster }} report that their data differs from a peer's."
          runbook: docs/runbook.md#a-replica-is-damaged

      - alert: HearsayStoreDamaged
        expr: (hearsay_store_damaged == 1) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} has lost or changed entries."
          runbook: docs/runbook.md#a-replica-is-damaged

      - alert: HearsayDiskFillingUp
        expr: |
          (predict_linear(hearsay_disk_free_bytes[6h], 24 * 3600) < hearsay_disk_reserve_bytes and hearsay_disk_full == 0)
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At the current rate, the disk of {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} will be full within a day."
          runbook: docs/runbook.md#a-disk-is-full

      - alert: HearsayDiskStalled
        expr: (hearsay_step_running_seconds > 10) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A commit on {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} has been running for {{ $value | humanizeDuration }}."
          runbook: docs/runbook.md#a-disk-is-slow-or-stalled

      - alert: HearsayDiskSlow
        expr: |
          (histogram_quantile(0.9, rate(hearsay_fsync_seconds_bucket[5m])) > 0.25)
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "One sync in ten takes more than 250 ms on {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }}."
          runbook: docs/runbook.md#a-disk-is-slow-or-stalled

      - alert: HearsayClockWrong
        expr: |
          (hearsay_clock_offset_seconds and (hearsay_clock_skewed == 1 or abs(hearsay_clock_offset_seconds) > 2))
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} is off by {{ $value | humanizeDuration }}."
          runbook: docs/runbook.md#a-clock-is-wrong

      # A lead lasts for twice its size. A node whose clock is behind sees one that does not exist.
      - alert: HearsayLongLead
        expr: |
          max by (namespace, job, hearsay_cluster) (
            (hearsay_clock_lead_seconds unless hearsay_clock_skewed == 1)
            * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node) > 3 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The timestamps of cluster {{ $labels.hearsay_cluster }} are {{ $value | humanizeDuration }} ahead, so deleted data stays on disk."
          runbook: docs/runbook.md#timestamps-are-ahead

      # What clients notice. These alerts often accompany one of those above, which then names the cause.
      - alert: HearsayReplicationLate
        expr: |
          count by (namespace, job, hearsay_cluster) (
            (hearsay_propagation_bound_exceeded == 1) * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes of cluster {{ $labels.hearsay_cluster }} may lack writes that are older than the propagation bound."
          runbook: docs/runbook.md#writes-arrive-late

      - alert: HearsayStaleReads
        expr: |
          count by (namespace, job, hearsay_cluster, region) (
            (hearsay_region_lease_held == 0 and hearsay_ready == 1)
            * on (namespace, job, instance) group_left (hearsay_cluster, region) hearsay:node)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes in {{ $labels.region }} of cluster {{ $labels.hearsay_cluster }} have no lease, so they mark their reads as stale."
          runbook: docs/runbook.md#reads-are-marked-stale

      - alert: HearsayNodeNotWritable
        expr: |
          (hearsay_writable == 0 unless (hearsay_disk_full == 1 or hearsay_clock_skewed == 1 or hearsay_step_running_seconds > 10))
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} of cluster {{ $labels.hearsay_cluster }} is running, but accepts no writes."
          runbook: docs/runbook.md#a-node-is-not-ready

      - alert: HearsayRequestsFailing
        expr: |
          sum by (namespace, job, hearsay_cluster, region) (
            rate(hearsay_http_request_duration_seconds_count{code=~"5.."}[5m])
            * on (namespace, job, instance) group_left (hearsay_cluster, region) hearsay:node)
          /
          sum by (namespace, job, hearsay_cluster, region) (
            rate(hearsay_http_request_duration_seconds_count[5m])
            * on (namespace, job, instance) group_left (hearsay_cluster, region) hearsay:node)
          > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests in {{ $labels.region }} of cluster {{ $labels.hearsay_cluster }} fail."
          runbook: docs/runbook.md#requests-fail-or-are-slow

      # A single burst stays in the rate for five minutes, so it does not fire.
      - alert: HearsayClientShed
        expr: |
          sum by (namespace, job, hearsay_cluster, token) (
            rate(hearsay_client_shed_total[5m]) * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hearsay_cluster }} keeps refusing requests or closing connections of {{ $labels.token }}."
          runbook: docs/runbook.md#a-client-is-being-shed

      # Work that can wait until the morning.
      - alert: HearsayGarbageCollectionStalled
        expr: |
          min by (namespace, job, hearsay_cluster) (
            hearsay_stable_timestamp_age_seconds * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node) > 6 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hearsay_cluster }} keeps all that was deleted in the last {{ $value | humanizeDuration }}."
          runbook: docs/runbook.md#deleted-data-stays-on-disk

      - alert: HearsayRemovedNodeHasWrites
        expr: (hearsay_removed_node_backups > 0) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} of cluster {{ $labels.hearsay_cluster }} was removed while it had the only copy of some writes."
          runbook: docs/runbook.md#a-removed-node-has-returned

      - alert: HearsayMixedVersions
        expr: |
          count by (namespace, job, hearsay_cluster) (count by (namespace, job, hearsay_cluster, version) (
            hearsay_build_info * on (namespace, job, instance) group_left (hearsay_cluster) hearsay:node)) > 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.hearsay_cluster }} has been running {{ $value }} versions for six hours."
          runbook: docs/runbook.md#nodes-run-different-versions

      # Lower the threshold if your certificates are valid for less than 45 days, and are renewed automatically.
      - alert: HearsayCertificateExpiring
        expr: |
          (hearsay_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400)
          * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.name }} in cluster {{ $labels.hearsay_cluster }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/runbook.md#a-certificate-expires

      - alert: HearsayReloadFailing
        expr: (hearsay_file_reload_failing == 1) * on (namespace, job, instance) group_left (hearsay_cluster, name, region) hearsay:node
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} of cluster {{ $labels.hearsay_cluster }} cannot use its new {{ $labels.file }} file, and would not start with it."
          runbook: docs/runbook.md#a-changed-file-is-not-loaded
