# Prometheus rules for docs/reference/metrics.md; docs/how-to/troubleshooting.md says what to do of each.
groups:
- name: selvedge
  rules:
  - alert: SelvedgeAgentDown
    expr: up{job=~".*selvedge.*"} == 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} does not answer"
      description: Its tunnels stand, and nothing keeps them. See 'kubectl selvedge images', or 'systemctl status selvedge'.
  - alert: SelvedgeTunnelDown
    expr: selvedge_tunnel_up == 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "pods of {{ $labels.instance }} do not reach those of {{ $labels.peer }}"
      description: "'selvedge why-not' names the first broken link, and the fix."
  - alert: SelvedgeNodeIsolated
    expr: selvedge_health{health="down"} == 1
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "no tunnel of {{ $labels.instance }} carries"
      description: See to its uplink and to UDP 500 and 4500; 'selvedge doctor' on it tells more.
  - alert: SelvedgeCloudUnreachable
    expr: selvedge_cloud_reachable == 0
    for: 30m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.instance }} hears nothing of the cloud"
      description: It goes on by what it has, and learns of changes and revocations only from its peers.
  - alert: SelvedgeFault
    expr: selvedge_fault == 1
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "{{ $labels.part }} of {{ $labels.instance }} has a fault"
      description: "'selvedge doctor' says which, and what to do."
  - alert: SelvedgeClearTextStopped
    expr: rate(selvedge_filter_dropped_packets_total{reason="clear"}[2m]) > 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "packets of the fabric try to leave {{ $labels.instance }} outside of a tunnel"
      description: They are dropped. Another's route or rule leads them there; see 'ip rule' on that host.
  - alert: SelvedgeSpoofing
    expr: rate(selvedge_filter_dropped_packets_total{reason="spoof"}[2m]) > 0
    for: 5m
    labels: { severity: warning }
    annotations:
      summary: "packets at {{ $labels.instance }} claim addresses that are not their senders'"
      description: They are dropped. Look for a pod that may set its own addresses, or for a stranger on that LAN.
  - alert: SelvedgeFlood
    expr: rate(selvedge_filter_dropped_packets_total{reason="flood"}[2m]) > 0
    for: 5m
    labels: { severity: critical }
    annotations:
      summary: "a node floods {{ $labels.instance }}"
      description: "'nft list set inet selvedge flooders4' there tells which; 'selvedge revoke' ends it."
