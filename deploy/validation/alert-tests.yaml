# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Unit tests of alert rules, for 'promtool test rules'.
rule_files: [../chart/monitoring/alerts.yaml]
tests:
- interval: 1m
  input_series:
  - { series: 'selvedge_cloud_reachable{instance="edge1"}', values: 0x40 }
  - { series: 'selvedge_cloud_reachable{instance="edge2"}', values: 0x40 }
  - { series: 'selvedge_node_unhealthy{instance="cloud1",peer="edge2",health="offline"}', values: 1x40 }
  alert_rule_test:
  - { alertname: SelvedgeCloudUnreachable, eval_time: 29m }
  - alertname: SelvedgeCloudUnreachable
    eval_time: 31m
    exp_alerts:
    - exp_labels: { severity: warning, instance: edge1 }
      exp_annotations:
        summary: edge1 cannot reach any cloud node
        description: The node continues with its last known state, and receives changes and revocations only from its peers.
- interval: 1m
  input_series:
  - { series: 'selvedge_intent_unconfirmed_objects{instance="cloud1"}', values: 0x9 3x14 0x10 }
  - { series: 'selvedge_intent_unreadable{instance="cloud1"}', values: 0x9 1x14 0x10 }
  alert_rule_test:
  - { alertname: SelvedgeConfirmationRequired, eval_time: 14m }
  - alertname: SelvedgeConfirmationRequired
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: critical, instance: cloud1 }
      exp_annotations:
        summary: The deletion or change of 3 objects is blocked until you confirm it
        description: Deleted objects may still allow traffic. Run 'kubectl describe fabric' to see the objects and the command that confirms the change.
  - { alertname: SelvedgeConfirmationRequired, eval_time: 26m }
  - { alertname: SelvedgeIntentUnreadable, eval_time: 19m }
  - alertname: SelvedgeIntentUnreadable
    eval_time: 21m
    exp_alerts:
    - exp_labels: { severity: warning, instance: cloud1 }
      exp_annotations:
        summary: cloud1 cannot read the desired state
        description: The previous desired state remains in effect, so changes and deletions are not applied. Run 'selvedge doctor' to see the cause.
  - { alertname: SelvedgeIntentUnreadable, eval_time: 26m }
- interval: 1m
  input_series:
  - { series: 'selvedge_problem{instance="cloud1",code="cluster",subject="clusters/suzhou",severity="error"}', values: _x10 1x49 stale }
  - { series: 'selvedge_problem{instance="cloud1",code="cluster",subject="clusters/berlin",severity="warning"}', values: 1x70 }
  alert_rule_test:
  - { alertname: SelvedgeProblem, eval_time: 16m }
  - { alertname: SelvedgeClusterUnreachable, eval_time: 14m }
  - alertname: SelvedgeClusterUnreachable
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: critical, subject: clusters/suzhou }
      exp_annotations:
        summary: clusters/suzhou is unreachable
        description: Its pods and Services are unreachable, and its data is not updated. Run 'selvedge doctor' in both clusters.
  - { alertname: SelvedgeClusterUnreachable, eval_time: 68m }
- interval: 1m
  input_series:
  - { series: 'selvedge_cluster_path{instance="cloud1",remote_cluster="suzhou",path="relayed"}', values: 0x9 1x49 0x10 }
  - { series: 'selvedge_cluster_path{instance="cloud1",remote_cluster="suzhou",path="direct"}', values: 1x9 0x49 1x10 }
  alert_rule_test:
  - { alertname: SelvedgeClusterRelayed, eval_time: 39m }
  - alertname: SelvedgeClusterRelayed
    eval_time: 41m
    exp_alerts:
    - exp_labels: { severity: warning, remote_cluster: suzhou }
      exp_annotations:
        summary: Traffic to cluster suzhou depends on the host as a relay
        description: No direct tunnel works. Check that a connector of one of the two clusters accepts IKE on its public address.
  - { alertname: SelvedgeClusterRelayed, eval_time: 68m }
- interval: 1m
  input_series:
  - { series: 'selvedge_cluster_untrusted{instance="cloud1",remote_cluster="suzhou",reason="rejected"}', values: _x10 1x49 stale }
  - { series: 'selvedge_cluster_untrusted{instance="cloud1",remote_cluster="berlin",reason="left"}', values: 1x70 }
  alert_rule_test:
  - { alertname: SelvedgeClusterNotAdmitted, eval_time: 14m }
  - alertname: SelvedgeClusterNotAdmitted
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: warning, remote_cluster: suzhou }
      exp_annotations:
        summary: Cluster suzhou is not admitted to the cluster set
        description: Its CIDRs overlap those of another cluster, or the host has removed this cluster. Run 'selvedge doctor' to see the cause and how to fix it.
  - { alertname: SelvedgeClusterNotAdmitted, eval_time: 68m }
- interval: 1m
  input_series:
  - { series: 'selvedge_cluster_rejected_total{instance="cloud1",remote_cluster="suzhou",reason="deleted"}', values: 0x9 1+1x49 50x10 }
  alert_rule_test:
  - { alertname: SelvedgeClusterRecordsRejected, eval_time: 24m }
  - alertname: SelvedgeClusterRecordsRejected
    eval_time: 26m
    exp_alerts:
    - exp_labels: { severity: warning, remote_cluster: suzhou }
      exp_annotations:
        summary: The connectors are rejecting records from cluster suzhou
        description: The cluster exceeds its admission, quota or rate limit, or sends invalid data. The metric selvedge_cluster_rejected_total shows the reason.
  - { alertname: SelvedgeClusterRecordsRejected, eval_time: 68m }
- interval: 1m
  input_series:
  - { series: 'selvedge_problem{instance="cloud1",code="conntrack",subject="nodes/edge1",severity="error"}', values: _x10 1x9 stale }
  - { series: 'selvedge_pod_addresses{instance="edge1",state="used"}', values: 100x9 240x30 }
  - { series: 'selvedge_pod_addresses{instance="edge1",state="free"}', values: 152x9 12x30 }
  - { series: 'selvedge_heap_live_bytes{instance="edge1"}', values: 60x9 75x30 }
  - { series: 'selvedge_capacity_used_ratio{instance="cloud1",resource="tunnels"}', values: 0.7x9 0.85x30 }
  - { series: 'selvedge_heap_limit_bytes{instance="edge1"}', values: 100x40 }
  alert_rule_test:
  - { alertname: SelvedgeHeapNearlyFull, eval_time: 20m }
  - alertname: SelvedgeHeapNearlyFull
    eval_time: 26m
    exp_alerts:
    - exp_labels: { severity: warning, instance: edge1 }
      exp_annotations:
        summary: The Java heap of edge1 is nearly full
        description: The agent restarts when its heap is full. Give its container or host more memory.
  - { alertname: SelvedgeNearCapacity, eval_time: 20m }
  - alertname: SelvedgeNearCapacity
    eval_time: 26m
    exp_alerts:
    - exp_labels: { severity: warning, instance: cloud1, resource: tunnels }
      exp_annotations:
        summary: cloud1 is near its capacity for tunnels
        description: For nodes, give the cloud nodes more memory. For tunnels, enable connectorWorkers or add connectors.
  - { alertname: SelvedgeConntrackTableFull, eval_time: 14m }
  - alertname: SelvedgeConntrackTableFull
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: critical, subject: nodes/edge1 }
      exp_annotations:
        summary: The connection tracking table of nodes/edge1 is full or nearly full
        description: A full table drops new connections. Find their source with 'conntrack -L', or increase net.netfilter.nf_conntrack_max.
  - { alertname: SelvedgePodAddressesLow, eval_time: 20m }
  - alertname: SelvedgePodAddressesLow
    eval_time: 26m
    exp_alerts:
    - exp_labels: { severity: warning, instance: edge1 }
      exp_annotations:
        summary: edge1 is running out of pod addresses
        description: Move pods to other nodes, or give the node a larger pod CIDR.
- interval: 1m
  input_series:
  - { series: 'selvedge_problem{instance="cloud1",code="rollout",subject="rollouts/edge:2",severity="warning"}', values: 1x9 stale }
  - { series: 'selvedge_problem{instance="cloud1",code="rollout-stopped",subject="rollouts/edge:2",severity="error"}', values: _x10 1x9 stale }
  alert_rule_test:
  - { alertname: SelvedgeRolloutStopped, eval_time: 9m }
  - { alertname: SelvedgeProblem, eval_time: 18m }
  - alertname: SelvedgeRolloutStopped
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: warning, subject: "rollouts/edge:2" }
      exp_annotations:
        summary: "rollouts/edge:2 has stopped"
        description: Run 'selvedge doctor' to see the failed nodes. Repair them, or run 'selvedge rollback'.
  - { alertname: SelvedgeRolloutStopped, eval_time: 22m }
- interval: 5m # a backup after one hour, a failover after ten, and the next backup after thirty
  input_series:
  - { series: 'selvedge_backup_last_success_timestamp_seconds{instance="cloud1"}', values: 0x11 3600x107 stale }
  - { series: 'selvedge_backup_last_success_timestamp_seconds{instance="cloud2"}', values: _x120 3600x239 108000x24 }
  alert_rule_test:
  - { alertname: SelvedgeBackupTooOld, eval_time: 26h50m }
  - alertname: SelvedgeBackupTooOld
    eval_time: 27h10m
    exp_alerts:
    - exp_labels: { severity: warning, instance: cloud2 }
      exp_annotations:
        summary: The authority on cloud2 has not been backed up for more than a day
        description: Run 'selvedge backup FILE', and check the schedule with 'kubectl -n selvedge get cronjobs,jobs'.
  - { alertname: SelvedgeBackupTooOld, eval_time: 30h10m }
- interval: 5m # a fabric that is installed after thirty hours, and never backed up
  input_series:
  - { series: 'selvedge_backup_last_success_timestamp_seconds{instance="cloud1"}', values: _x360 0x320 }
  alert_rule_test:
  - { alertname: SelvedgeBackupTooOld, eval_time: 54h }
  - alertname: SelvedgeBackupTooOld
    eval_time: 55h10m
    exp_alerts:
    - exp_labels: { severity: warning, instance: cloud1 }
      exp_annotations:
        summary: The authority on cloud1 has not been backed up for more than a day
        description: Run 'selvedge backup FILE', and check the schedule with 'kubectl -n selvedge get cronjobs,jobs'.
