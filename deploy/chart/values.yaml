# docs/reference/helm-values.md is generated from the comments in this file. A value without a comment
# shares the comment of the previous value. Values have the same names as in FabEdge's chart where possible.

# Set by `profiles/production.yaml`, to reject values that would weaken that profile.
profile: ""

cluster:
  # Required. The name of the fabric. Communities refer to nodes as `NAME.NODE`.
  name: ""
  # `host`, or `member` to join another cluster's cluster set. See docs/how-to/connect-clusters.md.
  role: host
  # On a member, the `spec.token` of its Cluster object on the host. The chart stores it under the key
  # `token` of the Secret `cluster-token`. Leave it empty to create that Secret yourself.
  initToken: ""
  # The location of the cluster. Global services prefer endpoints in the same zone, then region.
  zone: ""
  region: ""
  # Required. The Node that terminates the edges' tunnels and runs the authority. It needs the label
  # `node-role.kubernetes.io/connector`.
  connectorNode: ""
  # A cloud Node that runs the authority and the operator instead of the connector. It needs the label
  # `node-role.kubernetes.io/selvedge-authority`, and the connectors' label needs the value `agent`.
  # An upgrade cannot clear it. See docs/how-to/install.md.
  authorityNode: ""
  # Two or more further Nodes that run the authority. They need the label
  # `node-role.kubernetes.io/selvedge-authority`, and `databaseSecret`. See docs/how-to/high-availability.md.
  moreAuthorityNodes: []
  # A Secret in the namespace `selvedge` with the `uri` of a PostgreSQL database, and optionally `username`,
  # `password` and `ca.crt`. If empty, the authority uses its embedded database.
  databaseSecret: ""
  # Another Secret from which to take `ca.crt`, the CA certificate of the database.
  databaseCASecret: ""
  # The DNS policy of the pods that use the database. `Default` uses the host's DNS servers, which
  # do not know Service names, but do not depend on CoreDNS.
  databaseDNSPolicy: ClusterFirstWithHostNet
  # Allows an upgrade that replaces all authority nodes. Set it to the first new one, on which you then
  # restore a backup.
  restoreNode: ""
  # The days for which the audit log retains the reports of nodes and the versions of Services.
  # `0` retains everything.
  auditRetentionDays: 400
  # The IP addresses or host names at which edges reach the connector, on UDP ports 500 and 4500 and
  # TCP port 7949. Required, except on a member with a single node.
  connectorPublicAddresses: []
  # An alternative public UDP port, which you forward to the connector's port 4500. The default uses
  # the standard ports.
  connectorPublicPort: 500
  # A TCP port, such as 443, for edges whose UDP traffic is blocked. `0` disables tunnels over TCP and TLS.
  connectorTCPPort: 0
  # Lets hosts also join on that port, so that a site needs no other outbound port.
  joinOnTCPPort: false
  # Runs eight additional IKE daemons on each connector, on UDP ports 4511 to 4518. Enable this for
  # more than a few hundred edges.
  connectorWorkers: false
  # Rejects tunnels without the post-quantum key exchange ML-KEM.
  requirePostQuantum: false
  # Moves the edges of `connectorNode` to other connectors. Entries of `moreConnectors` take `drain: true`.
  connectorDrain: false
  # Additional connectors, such as `[{ node: cloud2, publicAddresses: [203.0.113.10] }]`.
  # See docs/concepts/paths.md.
  moreConnectors: []
  # Required. The pod CIDRs of the cluster, such as `[10.244.0.0/16]`.
  clusterCIDR: []
  # Required. The Service CIDRs of the cluster, such as `[10.96.0.0/12]`.
  serviceClusterIPRange: []
  # The CNI plugin of the cloud nodes: `flannel`, `calico`, or empty for Selvedge. It cannot be changed
  # once set. See docs/how-to/cloud-cni.md.
  cniType: ""
  # The IPv4 pool for edges whose Node has no pod CIDR, and the prefix length that each edge gets.
  # Calico requires a pool.
  edgePodCIDR: ""
  edgeCIDRMaskSize: 24
  # The same for IPv6.
  edgePodCIDR6: ""
  edgeCIDRMaskSize6: 120
  # The CIDR for the fabric addresses of nodes. If empty, a free /16 in 100.64.0.0/10.
  fabricCIDR: ""
  # Host networks, as `{ cloud: [...], edges: [...] }`. Edge pods can reach cloud nodes, and cloud
  # pods can reach edges, at an InternalIP in these CIDRs.
  nodeCIDRs: {}
  # The ranges in which other clusters may have pods. If empty, the private ranges.
  remoteCIDRs: []
  # On a host, the ranges from which clusters with overlapping CIDRs get their translated prefixes.
  # If empty, 10.192.0.0/10 and fd5e:1fed::/32.
  translationPool: []
  # The time after which an offline edge is revoked permanently, such as `30d`. If empty, never.
  revokeAfterOffline: ""
  # The API server as `HOST:PORT`. Set it if no kube-proxy serves the Service `kubernetes` on the
  # host that runs the authority.
  apiServer: ""

# Changes apply to all nodes without a restart.
dns:
  # The DNS servers for specific domains, such as `{ corp.example: [10.0.0.53, "10.0.0.54:5353"] }`.
  # See docs/concepts/dns.md.
  stubDomains: {}
  # The DNS servers for all other external names. If empty, each host's `resolv.conf` applies.
  upstreamServers: []
  # Whether edges answer the queries that their pods send to the `kube-dns` ClusterIP. Set it to
  # `false` if those queries must reach CoreDNS.
  redirectKubeDNS: true

cni:
  # The CNI directories of a container runtime that does not report them, such as CRI-O. If empty,
  # `/etc/cni/net.d` and `/opt/cni/bin`.
  confDir: ""
  binDir: ""

networkPolicy:
  # Whether nodes enforce network policies on the pods that Selvedge attaches. Changes apply without
  # a restart.
  enabled: true

image:
  # The registry with the images. Use `localhost` for images loaded with `ctr images import`.
  registry: localhost
  # The image tag. If empty, the chart's `appVersion`.
  tag: ""
  # The names of image pull Secrets in the namespace `selvedge`.
  pullSecrets: []

agent:
  # `DaemonSet`, or `Pods` for standalone pods, which an edge framework can start after an offline reboot.
  placement: DaemonSet
  # Arguments for all edges. To set one for a single node, annotate the Node, as in
  # `argument.fabedge.io/log-level=4`. A `LOG_LEVEL` of 4 or higher enables debug logging. The other
  # arguments change the node settings in docs/reference/settings.md:
  # - `SYNC_PERIOD`: `reconcile.interval`
  # - `AUTO_NETWORKING`: `lan.announce`
  # - `ENABLE_DNS`: `dns.enabled`
  # - `DNS_CLUSTER_DOMAIN`: `dns.domain`
  # - `DNS_FALLBACK`: `dns.fallback`
  # - `ENABLE_PROXY`: `services.enabled`
  # - `DISABLED_CHECKS`: `disabled-checks`
  # - `CNI_BRIDGE_NAME`: `cni.bridge`
  # - `DUMMY_INTERFACE_NAME`: `interface`
  args: {}
  # Overrides the image `selvedge-edge`, as `{ repository, tag, digest }`. A digest takes precedence
  # over a tag.
  image: {}
  # The resources of the edge pods. Set no memory limit, or twice the request. The minimum is 200Mi.
  resources: { requests: { cpu: 50m, memory: 160Mi } }

# Node settings for all nodes or for a `nodeSelector`, such as `[{ settings: { ipsec.backend: userspace } }]`.
# See docs/how-to/install.md.
nodeSettings: []

rollout:
  # The number or percentage of nodes that are updated at once. Never two of one site.
  maxUnavailable: 10%
  # The number or percentage of edges and cloud agents that may fail before the rollout stops.
  maxFailed: 0
  # The labels of the nodes that are updated first. Without labels, the operator picks one node.
  canary: {}
  # The time for which the canaries must stay healthy before other nodes follow.
  canarySeconds: 30

cloudAgent:
  # The resources of the cloud agent pods.
  resources: { requests: { cpu: 50m, memory: 256Mi } }

connector:
  # 4 or higher enables debug logging.
  logLevel: 3
  # The interval between full checks of the host's network state.
  syncPeriod: 30s
  # Overrides the image `selvedge-cloud`, like `agent.image`.
  image: {}
  # The resources of the connector's pod, and of a separate authority's pod.
  resources: { requests: { cpu: 250m, memory: 512Mi } }

strongswan:
  # Overrides the image `selvedge-strongswan`, like `agent.image`.
  image: {}

operator:
  # With Calico, maintains disabled IPPools for the edges' pod CIDRs. Without them, Calico
  # masquerades traffic to edges.
  autoKeepIPPools: true
  # The lifetime of node certificates in days. `0` means no expiry. Tunnels do not depend on them.
  certValidityPeriod: 0

# Whether the chart contains Helm hooks. Set it to `false` for a tool that would create them as
# ordinary objects.
hooks: true

uninstall:
  # Whether `helm uninstall` removes Selvedge from all hosts. If `false`, tunnels and keys remain.
  hosts: true
  # Whether `helm uninstall` also deletes the authority, its audit log and its keys. If `false`, a
  # later installation reuses them.
  authority: false

globalServices:
  # Whether the connector may write Services, EndpointSlices, GlobalServices and ServiceImports in any
  # namespace. Without them, cloud pods cannot resolve global services through CoreDNS.
  writeObjects: true
  # Whether Selvedge implements ServiceExport and ServiceImport, and creates their CRDs if they are
  # missing. Set it to `false` if another implementation runs in the cluster.
  mcs: true
  # Whether those CRDs are ordinary objects of the chart, which replace any existing ones. Set it for Argo CD.
  manageCRDs: false

# Installs admission policies that reject overlapping CIDRs, prevent nodes from changing their roles and
# Selvedge's other labels and annotations, and limit the connector's write access.
admission: true

backup:
  # The cron schedule of backups, such as `0 3 * * *`. If empty, no backup is scheduled.
  schedule: ""
  # The volume that stores the backups, such as `{ persistentVolumeClaim: { claimName: backups } }`.
  volume: {}
  # The number of backups to keep.
  keep: 14

console:
  # The users and groups that may open the read-only console without any other permission, such as
  # `[{ kind: Group, name: help-desk }]`.
  viewers: []

monitoring:
  # Lets pods in the cloud read the metrics of every node. See docs/how-to/monitor.md.
  metrics: false
  # Creates a PodMonitor for the Prometheus Operator. Implies `metrics`.
  podMonitor: false
  # The labels by which Prometheus selects the PodMonitor and the rules, such as `{ release: kps }`.
  labels: {}
  # Creates a PrometheusRule with alerts.
  rules: false
  # Creates a Grafana dashboard, as a ConfigMap with the label `grafana_dashboard`.
  dashboard: false
