# Prometheus alerting rules for the metrics in docs/reference/metrics.md.
# See docs/troubleshooting.md for how to respond to each alert.
groups:
- name: selvedge
  rules:
  - alert: SelvedgeSiteOffline
    expr: count by (peer_site) (max by (peer, peer_site) (selvedge_peer_offline{scope="site", expected="false"}))
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "Site {{ $labels.peer_site }} is offline"
      description: Check its power and its Internet connection. Nodes that are running continue to serve their pods, and reconnect automatically.
  - alert: SelvedgeNodeOffline
    expr: max by (peer, peer_site) (selvedge_peer_offline{scope="node", expected="false"})
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "Node {{ $labels.peer }} is offline, but its site {{ $labels.peer_site }} is online"
      description: Check the node's power and its network cable.
  - alert: SelvedgeAgentDown
    expr: >-
      up{job=~".*selvedge.*"} == 0
      unless on (instance) label_replace(selvedge_peer_offline, "instance", "$1", "peer", "(.*)")
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "The Selvedge agent on {{ $labels.instance }} is not responding"
      description: The node applies no changes. Check its host, and 'kubectl -n selvedge get pods -o wide' or 'systemctl status selvedge'.
  - alert: SelvedgeNodeNotReady
    expr: >-
      selvedge_ready == 0
      unless on (instance) label_replace(selvedge_peer_offline, "instance", "$1", "peer", "(.*)")
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} has a networking problem of its own"
      description: The problem is on this node or its uplink, and not on a peer. Run 'selvedge doctor' to see the cause and how to fix it.
  - alert: SelvedgeTunnelDown
    expr: >-
      selvedge_tunnel_up == 0
      unless on (instance) selvedge_ready == 0
      unless on (peer) label_replace(selvedge_ready == 0, "peer", "$1", "instance", "(.*)")
      unless on (peer) selvedge_peer_offline
      unless on (instance) label_replace(selvedge_peer_offline, "instance", "$1", "peer", "(.*)")
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "Pods on {{ $labels.instance }} cannot reach pods on {{ $labels.peer }}"
      description: Run 'selvedge why-not' for the two nodes to see the first failing step and how to fix it.
  - alert: SelvedgeNodeIsolated
    expr: >-
      selvedge_health{health="down"} == 1
      unless on (instance) label_replace(selvedge_peer_offline, "instance", "$1", "peer", "(.*)")
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "All tunnels of {{ $labels.instance }} are down"
      description: Check the node's uplink and that UDP ports 500 and 4500 are open. Run 'selvedge doctor' on the node for details.
  - alert: SelvedgeConntrackTableFull
    expr: selvedge_conntrack_entries / (selvedge_conntrack_entries_limit > 0) >= 0.9
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "The connection tracking table of {{ $labels.instance }} is full or nearly full"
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
      unless on (instance) label_replace(selvedge_peer_offline, "instance", "$1", "peer", "(.*)")
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} cannot reach any cloud node"
      description: The node continues with its last known state, and receives changes and revocations only from its peers.
  - alert: SelvedgeFault
    expr: selvedge_fault == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "Component {{ $labels.part }} on {{ $labels.instance }} has a fault"
      description: Run 'selvedge doctor' to see the fault and how to fix it.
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
    expr: max by (remote_cluster) (selvedge_cluster_reachable) == 0
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "No node reaches cluster {{ $labels.remote_cluster }}"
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
