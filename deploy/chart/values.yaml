# Names are FabEdge's wherever it has the same; docs/reference/helm-values.md answers for all its others.

cluster:
  # The fabric's name, as given to 'selvedge enroll authority'. Members of Communities are NAME.NODE.
  name: ""
  # The Node on which edges' tunnels end. It has the label node-role.kubernetes.io/connector, and keeps the authority:
  # another can be named only with its files, from a backup.
  connectorNode: ""
  # By which edges reach it on UDP 500 and 4500 and TCP 7949: addresses, or host names.
  connectorPublicAddresses: []
  # Another UDP port of those addresses, which leads to its 4500; and a TCP port, as 443, for edges whose UDP does not pass.
  connectorPublicPort: 500
  connectorTCPPort: 0
  # For more than some hundred edges: eight more IKE daemons on each connector, at UDP 4511 to 4518.
  connectorWorkers: false
  # Connectors that carry beside it, as [{ node: cloud2, publicAddresses: [203.0.113.10] }]: see docs/concepts/paths.md.
  moreConnectors: []
  # Where pods are, and Services.
  clusterCIDR: []
  serviceClusterIPRange: []
  # flannel or calico, where that attaches the cloud's pods; "" where Selvedge attaches all. Once set, it stays.
  cniType: ""
  # Where edges have their pod CIDRs from, unless their Nodes name one. Calico needs it.
  edgePodCIDR: ""
  edgeCIDRMaskSize: 24
  edgePodCIDR6: ""
  edgeCIDRMaskSize6: 120
  # Where the nodes' own addresses in the fabric lie; "" takes a free /16 of 100.64.0.0/10.
  fabricCIDR: ""
  # { cloud: [...], edges: [...] }: hosts with an InternalIP in these are reached by it, from pods of the other side.
  nodeCIDRs: {}
  # HOST:PORT of the API server, where no kube-proxy serves the Service 'kubernetes' on the connector's host.
  apiServer: ""

image:
  # Where you have put what './selvedge images' built. "localhost" is what 'ctr images import' calls them.
  registry: localhost
  # "" is the chart's appVersion.
  tag: ""
  # Names of Secrets in the namespace selvedge.
  pullSecrets: []

agent:
  # DaemonSet, or Pods: bare ones, that need nothing of any API once they have joined.
  placement: DaemonSet
  # For all edges: LOG_LEVEL, SYNC_PERIOD, AUTO_NETWORKING, ENABLE_DNS, ENABLE_PROXY, DNS_CLUSTER_DOMAIN,
  # CNI_BRIDGE_NAME, DUMMY_INTERFACE_NAME. Names and Services are served unless these say "false".
  args: {}
  # { repository, tag }, where they are others than image's.
  image: {}
  resources: { requests: { cpu: 50m, memory: 160Mi } }

cloudAgent:
  resources: { requests: { cpu: 50m, memory: 256Mi } }

connector:
  logLevel: 3
  syncPeriod: 30s
  image: {}
  resources: { requests: { cpu: 250m, memory: 512Mi } }

strongswan:
  image: {}

operator:
  # Beside Calico: disabled IPPools for edges, without which it masquerades what goes there.
  autoKeepIPPools: true
  # Days after which certificates end; 0 for never. They are renewed over the fabric, and no tunnel rests on them.
  certValidityPeriod: 0

uninstall:
  # Whether 'helm uninstall' leaves all hosts as they were; else tunnels and keys stay.
  hosts: true
  # Whether the connector's own files go too: the authority, its audit, and its keys. Else another install goes on with them.
  authority: false

# Policies by which the API server refuses prefixes that overlap, and kubelets that annotate their own Nodes.
admission: true

monitoring:
  # A PrometheusRule, for the Prometheus operator.
  rules: false
  # A ConfigMap with the label grafana_dashboard.
  dashboard: false
