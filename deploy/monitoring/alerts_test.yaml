# Tests of alerts.yaml, for 'promtool test rules alerts_test.yaml'.
#
# Most tests ask which alerts are firing, so they also fail if an alert fires that should not. A Go test checks that every
# alert appears here, and another that real nodes export the metrics that the rules use.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster, and a node that restarts
    interval: 1m
    input_series:
      - &a {series: 'hearsay_node_info{job="hearsay", instance="a", hearsay_cluster="shop", id="ida", name="us-1", region="us"}', values: 1x90}
      - {series: 'hearsay_node_info{job="hearsay", instance="b", hearsay_cluster="shop", id="idb", name="eu-1", region="eu"}', values: 1x9 stale _ _ 1x20}
      - {series: 'up{job="hearsay", instance="b"}', values: 1x9 0 0 0 1x20}
      - {series: 'up{job="something-else", instance="c"}', values: 0x30}
      - {series: 'process_start_time_seconds{job="hearsay", instance="b"}', values: 1x9 stale _ _ 780x20}
      - {series: 'hearsay_member_unreachable_seconds{job="hearsay", instance="a", peer="eu-1", peer_region="eu", peer_id="idb"}', values: _x10 10+60x3 stale}
      - {series: 'hearsay_writable{job="hearsay", instance="b"}', values: 1x9 stale _ _ 0 1x20}
      - {series: 'hearsay_epoch{job="hearsay", instance="a"}', values: 2x30}
      - {series: 'hearsay_majority_reachable{job="hearsay", instance="a"}', values: 1x9 0x3 1x20}
      - {series: 'hearsay_disk_full{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_replica_mismatches{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_store_damaged{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_clock_skewed{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_clock_offset_seconds{job="hearsay", instance="a"}', values: 0.1x30}
      - {series: 'hearsay_clock_lead_seconds{job="hearsay", instance="a"}', values: 3600-30x30}
      - {series: 'hearsay_stable_timestamp_age_seconds{job="hearsay", instance="a"}', values: 600x30}
      - {series: 'hearsay_http_request_duration_seconds_count{job="hearsay", instance="a", code="404"}', values: 0+100x30}
      - {series: 'hearsay_http_request_duration_seconds_count{job="hearsay", instance="a", code="503"}', values: 0+1x30}
      - {series: 'hearsay_tls_certificate_expiry_timestamp_seconds{job="hearsay", instance="a", certificate="node"}', values: 2592000x30}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: a dead node with a static target
    interval: 1m
    input_series:
      - *a
      - {series: 'up{job="hearsay", instance="b"}', values: 0x30}
      - {series: 'hearsay_unreachable_members{job="hearsay", instance="a"}', values: 1x30}
      - &a-misses-b {series: 'hearsay_member_unreachable_seconds{job="hearsay", instance="a", peer="eu-1", peer_region="eu", peer_id="idb"}', values: 0+60x30}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="HearsayNodeDown"}', value: 1}]}
    alert_rule_test:
      - alertname: HearsayNodeDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: hearsay, hearsay_cluster: shop, peer: eu-1, peer_region: eu, peer_id: idb}
            exp_annotations:
              summary: eu-1 of cluster shop is reachable neither for other members nor for Prometheus.
              runbook: docs/runbook.md#a-node-is-down

  - name: a partition, in which one side keeps the majority
    interval: 1m
    input_series:
      - *a
      - &b {series: 'hearsay_node_info{job="hearsay", instance="b", hearsay_cluster="shop", id="idb", name="eu-1", region="eu"}', values: 1x90}
      - *a-misses-b
      - {series: 'hearsay_epoch{job="hearsay", instance="a"}', values: 3x30}
      - {series: 'hearsay_epoch{job="hearsay", instance="b"}', values: 3x30}
      - {series: 'hearsay_majority_reachable{job="hearsay", instance="a"}', values: 1x30}
      - {series: 'hearsay_majority_reachable{job="hearsay", instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="HearsayPartition"}', value: 1}]}
    alert_rule_test:
      - alertname: HearsayPartition
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: hearsay, hearsay_cluster: shop, region: us, peer_region: eu}
            exp_annotations:
              summary: In cluster shop, nodes in us cannot reach running nodes in eu.
              runbook: docs/runbook.md#the-network-is-partitioned

  # The two clusters have the same name, job and node names. In prod, a pod is gone and has no series "up".
  - name: two clusters under a ServiceMonitor
    interval: 1m
    input_series:
      - series: 'hearsay_node_info{namespace="prod", job="kv", service="kv", pod="us-0", endpoint="monitor", cluster="k8s", instance="10.1.0.1:8704", hearsay_cluster="shop", id="p0", name="us-0", region="us"}'
        values: 1x30
      - series: 'hearsay_epoch{namespace="prod", job="kv", service="kv", pod="us-0", endpoint="monitor", cluster="k8s", instance="10.1.0.1:8704"}'
        values: 2x30
      - series: 'hearsay_majority_reachable{namespace="prod", job="kv", service="kv", pod="us-0", endpoint="monitor", cluster="k8s", instance="10.1.0.1:8704"}'
        values: 0x30
      - series: 'hearsay_member_unreachable_seconds{namespace="prod", job="kv", service="kv", pod="us-0", endpoint="monitor", cluster="k8s", instance="10.1.0.1:8704", peer="us-1", peer_region="us", peer_id="p1"}'
        values: 0+60x30
      - series: 'hearsay_node_info{namespace="staging", job="kv", service="kv", pod="us-1", endpoint="monitor", cluster="k8s", instance="10.1.0.2:8704", hearsay_cluster="shop", id="s1", name="us-1", region="us"}'
        values: 1x30
      - series: 'hearsay_epoch{namespace="staging", job="kv", service="kv", pod="us-1", endpoint="monitor", cluster="k8s", instance="10.1.0.2:8704"}'
        values: 2x30
      - series: 'hearsay_majority_reachable{namespace="staging", job="kv", service="kv", pod="us-1", endpoint="monitor", cluster="k8s", instance="10.1.0.2:8704"}'
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HearsayMajorityLost", namespace="prod"}', value: 1}
          - {labels: '{alertname="HearsayNodeDown", namespace="prod"}', value: 1}

  - name: all pods of one cluster are gone
    interval: 1m
    input_series:
      - *a
      - {series: 'hearsay_node_info{job="hearsay", instance="c", hearsay_cluster="blog", id="idc", name="us-1", region="us"}', values: 1x5 stale}
    promql_expr_test:
      - expr: count by (alertname, hearsay_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="HearsayClusterDown", hearsay_cluster="blog"}', value: 1}]

  - name: a node that only Prometheus cannot reach
    interval: 1m
    input_series:
      - *a
      - {series: 'up{job="hearsay", instance="b"}', values: 0x30}
      - {series: 'hearsay_unreachable_members{job="hearsay", instance="a"}', values: 0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="HearsayScrapeFailing"}', value: 1}]}

  - name: a node that waits for init has not lost a majority
    interval: 1m
    input_series:
      - *a
      - {series: 'hearsay_epoch{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_majority_reachable{job="hearsay", instance="a"}', values: 0x30}
      - &a-not-writable {series: 'hearsay_writable{job="hearsay", instance="a"}', values: 0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="HearsayNodeNotWritable"}', value: 1}]}

  - name: a full disk, on a node whose previous id is still known
    interval: 1m
    input_series:
      - *a
      - {series: 'hearsay_node_info{job="hearsay", instance="a", hearsay_cluster="shop", id="old", name="us-1", region="us"}', values: 1x30}
      - *a-not-writable
      - {series: 'hearsay_disk_full{job="hearsay", instance="a"}', values: 1x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="HearsayDiskFull"}', value: 1}]}

  - name: one disk will be full in 17 hours, and another in a week
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_disk_free_bytes{job="hearsay", instance="a"}', values: 10100-10x90}
      - {series: 'hearsay_disk_free_bytes{job="hearsay", instance="b"}', values: 10100-1x90}
      - {series: 'hearsay_disk_reserve_bytes{job="hearsay", instance="a"}', values: 100x90}
      - {series: 'hearsay_disk_reserve_bytes{job="hearsay", instance="b"}', values: 100x90}
      - {series: 'hearsay_disk_full{job="hearsay", instance="a"}', values: 0x90}
      - {series: 'hearsay_disk_full{job="hearsay", instance="b"}', values: 0x90}
    promql_expr_test:
      - {expr: *firing, eval_time: 70m, exp_samples: [{labels: '{alertname="HearsayDiskFillingUp"}', value: 1}]}

  - name: one disk is stalled, and another is slow
    interval: 1m
    input_series:
      - *a
      - *b
      - *a-not-writable
      - {series: 'hearsay_step_running_seconds{job="hearsay", instance="a"}', values: 0+60x30}
      - {series: 'hearsay_fsync_seconds_bucket{job="hearsay", instance="b", le="0.25"}', values: 0+80x30}
      - {series: 'hearsay_fsync_seconds_bucket{job="hearsay", instance="b", le="1"}', values: 0+100x30}
      - {series: 'hearsay_fsync_seconds_bucket{job="hearsay", instance="b", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - expr: &firing-by-name count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HearsayDiskStalled", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayDiskSlow", name="eu-1"}', value: 1}

  - name: a wrong clock that is behind, and outvoted for 20 minutes
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_writable{job="hearsay", instance="a"}', values: 0x20 1x10}
      - {series: 'hearsay_clock_skewed{job="hearsay", instance="a"}', values: 1x20 0x10}
      - {series: 'hearsay_clock_offset_seconds{job="hearsay", instance="a"}', values: -86400x20 0x10}
      - {series: 'hearsay_clock_lead_seconds{job="hearsay", instance="a"}', values: 86400x20 0x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="HearsayClockWrong"}', value: 1}]}
      - {expr: *firing, eval_time: 30m, exp_samples: []}
    alert_rule_test:
      - alertname: HearsayClockWrong
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: hearsay, instance: a, hearsay_cluster: shop, name: us-1, region: us}
            exp_annotations:
              summary: The clock of us-1 in cluster shop is off by -1d 0h 0m 0s.
              runbook: docs/runbook.md#a-clock-is-wrong

  - name: a lead of four hours that wears off
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_clock_lead_seconds{job="hearsay", instance="a"}', values: 14400-30x30}
      - {series: 'hearsay_clock_lead_seconds{job="hearsay", instance="b"}', values: 14400-30x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="HearsayLongLead"}', value: 1}]}
    alert_rule_test:
      - alertname: HearsayLongLead
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: hearsay, hearsay_cluster: shop}
            exp_annotations:
              summary: The timestamps of cluster shop are 3h 50m 0s ahead, so deleted data stays on disk.
              runbook: docs/runbook.md#timestamps-are-ahead

  - name: what clients notice
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_propagation_bound_exceeded{job="hearsay", instance="a"}', values: 1x30}
      - {series: 'hearsay_propagation_bound_exceeded{job="hearsay", instance="b"}', values: 1x30}
      - {series: 'hearsay_region_lease_held{job="hearsay", instance="a"}', values: 0x30}
      - {series: 'hearsay_region_lease_held{job="hearsay", instance="b"}', values: 0x30}
      - {series: 'hearsay_ready{job="hearsay", instance="a"}', values: 1x30}
      - {series: 'hearsay_ready{job="hearsay", instance="b"}', values: 0x30}
      - {series: 'hearsay_http_request_duration_seconds_count{job="hearsay", instance="a", code="200"}', values: 0+9000x30}
      - {series: 'hearsay_http_request_duration_seconds_count{job="hearsay", instance="b", code="200"}', values: 0+90x30}
      - {series: 'hearsay_http_request_duration_seconds_count{job="hearsay", instance="b", code="503"}', values: 0+10x30}
      - {series: 'hearsay_stable_timestamp_age_seconds{job="hearsay", instance="a"}', values: 21600+60x30}
    promql_expr_test:
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HearsayReplicationLate"}', value: 1}
          - {labels: '{alertname="HearsayStaleReads", region="us"}', value: 1}
          - {labels: '{alertname="HearsayRequestsFailing", region="eu"}', value: 1}
          - {labels: '{alertname="HearsayGarbageCollectionStalled"}', value: 1}

  - name: problems that one node reports
    interval: 1m
    input_series:
      - *a
      - {series: 'process_start_time_seconds{job="hearsay", instance="a"}', values: 1x4 2x4 3x4 4x4 5x10}
      - {series: 'process_start_time_seconds{job="something-else", instance="a"}', values: 1+1x30}
      - {series: 'hearsay_lossy_peers{job="hearsay", instance="a"}', values: 2x30}
      - {series: 'hearsay_foreign_nodes{job="hearsay", instance="a"}', values: 1x30}
      - {series: 'hearsay_removed_node_backups{job="hearsay", instance="a"}', values: 1x30}
      - {series: 'hearsay_tls_certificate_expiry_timestamp_seconds{job="hearsay", instance="a", certificate="node"}', values: 864000x30}
      - {series: 'hearsay_tls_certificate_expiry_timestamp_seconds{job="hearsay", instance="a", certificate="ca"}', values: 86400000x30}
      - {series: 'hearsay_file_reload_failing{job="hearsay", instance="a", file="tokens"}', values: 1x30}
      - {series: 'hearsay_file_reload_failing{job="hearsay", instance="a", file="tls"}', values: 0x30}
    promql_expr_test:
      - expr: *firing-by-name
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HearsayNodeRestarting", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayLargeMessagesLost", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayForeignCluster", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayRemovedNodeHasWrites", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayCertificateExpiring", name="us-1"}', value: 1}
          - {labels: '{alertname="HearsayReloadFailing", name="us-1"}', value: 1}

  - name: a damaged replica that is replaced after ten minutes
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_replica_mismatches{job="hearsay", instance="a"}', values: 1x9 0x20}
      - {series: 'hearsay_replica_mismatches{job="hearsay", instance="b"}', values: 1x9 0x20}
      - {series: 'hearsay_store_damaged{job="hearsay", instance="b"}', values: 1x9 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HearsayReplicasDiffer"}', value: 1}
          - {labels: '{alertname="HearsayStoreDamaged"}', value: 1}
      - {expr: *firing, eval_time: 11m, exp_samples: []}
    alert_rule_test:
      - alertname: HearsayReplicasDiffer
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: hearsay, hearsay_cluster: shop}
            exp_annotations:
              summary: 2 nodes of cluster shop report that their data differs from a peer's.
              runbook: docs/runbook.md#a-replica-is-damaged

  - name: an upgrade that was not finished
    interval: 4m
    input_series:
      - {series: 'hearsay_node_info{job="hearsay", instance="a", hearsay_cluster="shop", id="ida", name="us-1", region="us"}', values: 1x100}
      - {series: 'hearsay_node_info{job="hearsay", instance="b", hearsay_cluster="shop", id="idb", name="eu-1", region="eu"}', values: 1x100}
      - {series: 'hearsay_build_info{job="hearsay", instance="a", version="0.1.0"}', values: 1x100}
      - {series: 'hearsay_build_info{job="hearsay", instance="b", version="0.2.0"}', values: 1x100}
    promql_expr_test:
      - {expr: *firing, eval_time: 5h, exp_samples: []}
      - {expr: *firing, eval_time: 6h10m, exp_samples: [{labels: '{alertname="HearsayMixedVersions"}', value: 1}]}

  - name: one token is shed for twenty minutes at two nodes, and another in a single burst
    interval: 1m
    input_series:
      - *a
      - *b
      - {series: 'hearsay_client_shed_total{job="hearsay", instance="a", token="import", reason="refused"}', values: 0+5x20 100x10}
      - {series: 'hearsay_client_shed_total{job="hearsay", instance="b", token="import", reason="evicted"}', values: 0+1x20 20x10}
      - {series: 'hearsay_client_shed_total{job="hearsay", instance="a", token="web", reason="refused"}', values: 0x7 900x22}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="HearsayClientShed"}', value: 1}]}
      - {expr: *firing, eval_time: 27m, exp_samples: []}
    alert_rule_test:
      - alertname: HearsayClientShed
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: hearsay, hearsay_cluster: shop, token: import}
            exp_annotations:
              summary: Cluster shop keeps refusing requests or closing connections of import.
              runbook: docs/runbook.md#a-client-is-being-shed
