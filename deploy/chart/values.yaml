# Values have the same names as in FabEdge's chart where possible. For FabEdge's other values, see
# docs/reference/helm-values.md.

# Set by profiles/production.yaml, to reject values that would weaken that profile.
profile: ""

cluster:
  # Required. The name of the fabric, as passed to 'selvedge enroll authority --fabric'.
  # Communities refer to nodes as NAME.NODE.
  name: ""
  # host, or member to join another cluster's cluster set. A cluster on its own is a host. See
  # docs/how-to/connect-clusters.md.
  role: host
  # On a member: the spec.token of this cluster's Cluster object on the host. The chart stores it in
  # the Secret cluster-token. Leave it empty to create that Secret yourself.
  initToken: ""
  # The location of the cluster. Global services prefer endpoints in the same zone, then region.
  zone: ""
  region: ""
  # Required. The Node that terminates the edges' tunnels and runs the authority. It must have the
  # label node-role.kubernetes.io/connector. To move to another Node, restore a backup there.
  connectorNode: ""
  # A cloud Node that runs the authority and the operator instead of the connector. It must have the
  # label node-role.kubernetes.io/selvedge-authority, and the connectors' label must have the value
  # 'agent'. An upgrade cannot set or clear it. See docs/how-to/install.md.
  authorityNode: ""
  # The days for which the audit log retains the reports of nodes and the versions of Services.
  # 0 retains everything. All other events are permanent.
  auditRetentionDays: 400
  # The IP addresses or host names at which edges reach the connector, on UDP ports 500 and 4500 and
  # TCP port 7949. Required, except on a member with a single node.
  connectorPublicAddresses: []
  # An alternative public UDP port that is forwarded to the connector's port 4500. The default of
  # 500 uses the standard ports 500 and 4500.
  connectorPublicPort: 500
  # A TCP port, such as 443, for edges whose UDP traffic is blocked. 0 disables tunnels over TCP.
  connectorTCPPort: 0
  # Runs eight additional IKE daemons on each connector, on UDP ports 4511 to 4518. Enable this for
  # more than a few hundred edges.
  connectorWorkers: false
  # Rejects tunnels without the post-quantum key exchange ML-KEM, which the images have.
  requirePostQuantum: false
  # Moves the edges of connectorNode to other connectors. Entries of moreConnectors take drain: true.
  connectorDrain: false
  # Additional connectors. See docs/concepts/paths.md.
  # Example: [{ node: cloud2, publicAddresses: [203.0.113.10] }]
  moreConnectors: []
  # Required. The pod CIDRs of the cluster, for example [10.244.0.0/16].
  clusterCIDR: []
  # Required. The Service CIDRs of the cluster, for example [10.96.0.0/12].
  serviceClusterIPRange: []
  # The CNI on cloud nodes: flannel, calico, or "" if Selvedge is the CNI on all nodes. It cannot
  # be changed once set.
  cniType: ""
  # The IPv4 and IPv6 pools for the pod CIDRs of edges whose Node specifies none, and the prefix
  # length that each edge gets. A pool is required with Calico.
  edgePodCIDR: ""
  edgeCIDRMaskSize: 24
  edgePodCIDR6: ""
  edgeCIDRMaskSize6: 120
  # The CIDR for the fabric addresses of nodes. "" selects a free /16 in 100.64.0.0/10.
  fabricCIDR: ""
  # Host networks, as { cloud: [...], edges: [...] }. Edge pods can reach cloud nodes, and cloud
  # pods can reach edges, at an InternalIP in these CIDRs.
  nodeCIDRs: {}
  # The ranges in which other clusters may have pods. [] allows the private ranges. The networks
  # that this cluster uses itself are always excluded.
  remoteCIDRs: []
  # On a host, the ranges from which clusters with overlapping CIDRs get their translated prefixes.
  # [] uses 10.192.0.0/10 and fd5e:1fed::/32.
  translationPool: []
  # The time after which an offline edge is revoked permanently, such as 30d. "" never revokes.
  revokeAfterOffline: ""
  # The API server as HOST:PORT. Set it if no kube-proxy serves the 'kubernetes' Service on the
  # host that runs the authority.
  apiServer: ""

# The settings of the DNS server on each node. Changes apply without a restart.
dns:
  # The DNS servers for specific domains, such as { corp.example: [10.0.0.53, "10.0.0.54:5353"] }.
  stubDomains: {}
  # The DNS servers for all other external names. [] uses each host's resolv.conf.
  upstreamServers: []
  # Whether edges answer the queries that their pods send to the kube-dns ClusterIP. Set it to false
  # if those queries must reach CoreDNS.
  redirectKubeDNS: true

# The CNI directories of a container runtime that does not report them, such as CRI-O. Each node
# asks containerd for its directories, so it needs neither value.
cni:
  # "" uses /etc/cni/net.d.
  confDir: ""
  # "" uses /opt/cni/bin.
  binDir: ""

networkPolicy:
  # Whether nodes enforce NetworkPolicy and ClusterNetworkPolicy objects on the pods that Selvedge
  # attaches. Changes apply without a restart.
  enabled: true

image:
  # The registry with the images that './selvedge images' builds. Use "localhost" for images loaded
  # with 'ctr images import'.
  registry: localhost
  # The image tag. "" uses the chart's appVersion.
  tag: ""
  # The names of image pull Secrets in the selvedge namespace.
  pullSecrets: []

agent:
  # DaemonSet, or Pods for standalone pods that need no Kubernetes API access after they have
  # joined.
  placement: DaemonSet
  # Arguments for all edge agents: LOG_LEVEL, SYNC_PERIOD, AUTO_NETWORKING, ENABLE_DNS,
  # ENABLE_PROXY, DNS_CLUSTER_DOMAIN, DNS_FALLBACK, DISABLED_CHECKS, CNI_BRIDGE_NAME and
  # DUMMY_INTERFACE_NAME. DNS and the Service proxy are enabled unless set to "false".
  args: {}
  # Overrides the image selvedge-edge, as { repository, tag, digest }. A digest, such as
  # sha256:0123..., takes precedence over any tag.
  image: {}
  resources: { requests: { cpu: 50m, memory: 160Mi } }

rollout:
  # The number or percentage of nodes that are updated at once. Never two of one site.
  maxUnavailable: 10%
  # The number or percentage of nodes that may fail before the rollout stops.
  maxFailed: 0
  # The labels of the nodes that are updated first. Without labels, one node is.
  canary: {}
  # The time for which the canaries must stay healthy before other nodes follow.
  canarySeconds: 30

cloudAgent:
  resources: { requests: { cpu: 50m, memory: 256Mi } }

connector:
  # 4 or higher enables debug logging.
  logLevel: 3
  # The interval between full checks of the host's network state.
  syncPeriod: 30s
  # Overrides the image selvedge-cloud, like agent.image.
  image: {}
  resources: { requests: { cpu: 250m, memory: 512Mi } }

strongswan:
  # Overrides the image selvedge-strongswan, like agent.image.
  image: {}

operator:
  # With Calico, maintains disabled IPPools for the edges' pod CIDRs. Without them, Calico
  # masquerades traffic to edges.
  autoKeepIPPools: true
  # The lifetime of node certificates in days; 0 means no expiry. Certificates are renewed over the
  # fabric, and tunnels do not depend on them.
  certValidityPeriod: 0

# Whether the chart contains Helm hooks. Set it to false for a tool that would create them as ordinary
# objects. See docs/how-to/install.md.
hooks: true

uninstall:
  # Whether 'helm uninstall' removes Selvedge from all hosts. If false, tunnels and keys remain.
  hosts: true
  # Whether 'helm uninstall' also deletes the authority, its audit history and its keys from the
  # connector. If false, a later installation reuses them.
  authority: false

globalServices:
  # Whether the connector may write the Services, EndpointSlices, GlobalServices and ServiceImports
  # that global services need, in any namespace. Set it to false if the cluster uses no global services.
  writeObjects: true
  # Whether Selvedge implements the Multi-Cluster Services API (ServiceExport and ServiceImport), and
  # creates its CRDs if they are missing. Set it to false if another implementation runs in the cluster.
  mcs: true
  # Whether those CRDs are ordinary objects of the chart, which replace any existing ones. Set it for Argo CD.
  manageCRDs: false

# Installs admission policies that reject overlapping CIDRs, and prevent kubelets from changing the
# fabedge.io annotations and selvedge.io labels of their Nodes. They also limit the connector's write access
# to the objects of global services and to the tokens in Cluster objects.
admission: true

console:
  # The users and groups that may open the read-only console without any other permission, as
  # subjects of a RoleBinding, such as { kind: Group, name: help-desk }. See docs/how-to/monitor.md.
  viewers: []

monitoring:
  # Creates a PodMonitor for the Prometheus Operator, and lets pods in the cloud read the metrics of
  # every node through the pod network. See docs/how-to/monitor.md.
  podMonitor: false
  # The labels by which Prometheus selects the PodMonitor and the rules, such as { release: kps }.
  labels: {}
  # Creates a PrometheusRule with alerts, for the Prometheus Operator.
  rules: false
  # Creates a Grafana dashboard, as a ConfigMap with the label grafana_dashboard.
  dashboard: false
