# Prometheus alerting rules for the metrics in docs/reference/metrics.md.
# See docs/troubleshooting.md for how to respond to each alert.
groups:
- name: selvedge
  rules:
  - alert: SelvedgeProblem
    expr: >-
      max by (code, subject)
      (selvedge_problem{severity="error", code!~"rollout-stopped|site-offline|node-offline|conntrack|cluster"})
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.subject }} has the problem {{ $labels.code }}"
      description: Run 'selvedge doctor' to see the cause and how to fix it.
  - alert: SelvedgeRolloutStopped
    expr: max by (subject) (selvedge_problem{code="rollout-stopped"})
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.subject }} has stopped"
      description: Run 'selvedge doctor' to see the failed nodes. Repair them, or run 'selvedge rollback'.
  - alert: SelvedgeSiteOffline
    expr: max by (subject) (selvedge_problem{code="site-offline"})
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.subject }} is offline"
      description: Check its power and its Internet connection. Nodes that are running continue to serve their pods, and reconnect automatically.
  - alert: SelvedgeNodeOffline
    expr: max by (subject) (selvedge_problem{code="node-offline"})
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "A node is offline ({{ $labels.subject }})"
      description: Check the node's power and its network cable. Run 'selvedge doctor' to see its name.
  - alert: SelvedgeAgentDown
    expr: >-
      up{job=~".*selvedge.*"} == 0
      unless on (instance) label_replace(selvedge_node_unhealthy, "instance", "$1", "peer", "(.*)")
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "The Selvedge agent on {{ $labels.instance }} is not responding"
      description: The node applies no changes. Check its host, and 'kubectl -n selvedge get pods -o wide' or 'systemctl status selvedge'.
  - alert: SelvedgeConntrackTableFull
    expr: max by (subject) (selvedge_problem{code="conntrack"})
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "The connection tracking table of {{ $labels.subject }} is full or nearly full"
      description: A full table drops new connections. Find their source with 'conntrack -L', or increase net.netfilter.nf_conntrack_max.
  - alert: SelvedgePodAddressesLow
    expr: 9 * selvedge_pod_addresses{state="free"} <= ignoring(state) selvedge_pod_addresses{state="used"}
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} is running out of pod addresses"
      description: Move pods to other nodes, or give the node a larger pod CIDR.
  - alert: SelvedgeHeapNearlyFull
    expr: selvedge_heap_live_bytes / selvedge_heap_limit_bytes >= 0.7
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: "The Java heap of {{ $labels.instance }} is nearly full"
      description: The agent restarts when its heap is full. Give its container or host more memory.
  - alert: SelvedgeNearCapacity
    expr: selvedge_capacity_used_ratio >= 0.8
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} is near its capacity for {{ $labels.resource }}"
      description: For nodes, give the cloud nodes more memory. For tunnels, enable connectorWorkers or add connectors.
  - alert: SelvedgeCloudUnreachable
    expr: >-
      selvedge_cloud_reachable == 0
      unless on (instance) label_replace(selvedge_node_unhealthy, "instance", "$1", "peer", "(.*)")
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} cannot reach any cloud node"
      description: The node continues with its last known state, and receives changes and revocations only from its peers.
  - alert: SelvedgeConfirmationRequired
    expr: selvedge_intent_unconfirmed_objects > 0
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "The deletion or change of {{ $value }} objects is blocked until you confirm it"
      description: Deleted objects may still allow traffic. Run 'kubectl describe fabric' to see the objects and the command that confirms the change.
  - alert: SelvedgeIntentUnreadable
    expr: selvedge_intent_unreadable == 1
    for: 10m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} cannot read the desired state"
      description: The previous desired state remains in effect, so changes and deletions are not applied. Run 'selvedge doctor' to see the cause.
  - alert: SelvedgeBackupTooOld
    # A fabric without any backup has a day to take the first one.
    expr: >-
      time() - selvedge_backup_last_success_timestamp_seconds > 25 * 3600
      and on (instance) (selvedge_backup_last_success_timestamp_seconds > 0
      or last_over_time(selvedge_backup_last_success_timestamp_seconds[1d] offset 1d))
    for: 1h
    labels: { severity: warning }
    annotations:
      summary: "The authority on {{ $labels.instance }} has not been backed up for more than a day"
      description: Run 'selvedge backup FILE', and check the schedule with 'kubectl -n selvedge get cronjobs,jobs'.
  - alert: SelvedgeClearTextStopped
    expr: rate(selvedge_filter_dropped_packets_total{reason="clear"}[2m]) > 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} is dropping fabric packets that would leave unencrypted"
      description: A route or rule from another program sends the packets outside the tunnels. Check 'ip rule' on the host.
  - alert: SelvedgeSpoofing
    expr: rate(selvedge_filter_dropped_packets_total{reason="spoof"}[2m]) > 0 or rate(selvedge_policy_denied_packets_total{reason="spoofed"}[2m]) > 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} is dropping packets with spoofed source addresses"
      description: Look for a pod that can set its own addresses, or for an unknown host on the LAN.
  - alert: SelvedgeFlood
    expr: rate(selvedge_filter_dropped_packets_total{reason="flood"}[2m]) > 0
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "A node is flooding {{ $labels.instance }}"
      description: Run 'nft list set inet selvedge flooders4' on the flooded host to identify the sender. Use 'selvedge revoke' to disconnect it.
  - alert: SelvedgeClusterUnreachable
    expr: max by (subject) (selvedge_problem{code="cluster", severity="error"})
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "{{ $labels.subject }} is unreachable"
      description: Its pods and Services are unreachable, and its data is not updated. Run 'selvedge doctor' in both clusters.
  - alert: SelvedgeClusterRelayed
    expr: max by (remote_cluster) (selvedge_cluster_path{path="relayed"}) == 1 unless max by (remote_cluster) (selvedge_cluster_path{path="direct"}) == 1
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: "Traffic to cluster {{ $labels.remote_cluster }} depends on the host as a relay"
      description: No direct tunnel works. Check that a connector of one of the two clusters accepts IKE on its public address.
  - alert: SelvedgeClusterNotAdmitted
    expr: max by (remote_cluster) (selvedge_cluster_untrusted{reason="rejected"}) == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "Cluster {{ $labels.remote_cluster }} is not admitted to the cluster set"
      description: Its CIDRs overlap those of another cluster, or the host has removed this cluster. Run 'selvedge doctor' to see the cause and how to fix it.
  - alert: SelvedgeClusterRecordsRejected
    expr: sum by (remote_cluster) (rate(selvedge_cluster_rejected_total{reason!~"not-a-neighbour|not-subscribed"}[5m])) > 0
    for: 15m
    labels: { severity: warning }
    annotations:
      summary: "The connectors are rejecting records from cluster {{ $labels.remote_cluster }}"
      description: The cluster exceeds its admission, quota or rate limit, or sends invalid data. The metric selvedge_cluster_rejected_total shows the reason.
