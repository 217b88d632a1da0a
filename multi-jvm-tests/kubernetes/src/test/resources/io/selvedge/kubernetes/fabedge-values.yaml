# Every value of the FabEdge 1.0.0 chart, set as for a host cluster with Calico. Selvedge's chart
# rejects FabEdge's images and memory limit.
cluster:
  name: beijing
  role: host
  region: north
  zone: haidian
  cniType: calico
  edgePodCIDR: 10.245.0.0/16
  edgeCIDRMaskSize: 26
  edgePodCIDR6: fd96:1::/112
  edgeCIDRMaskSize6: 120
  clusterCIDR: [10.244.0.0/16]
  serviceClusterIPRange: [10.96.0.0/12]
  connectorPublicAddresses: [203.0.113.9]
  connectorNodeAddresses: [10.0.0.5]
  connectorPublicPort: 500
  connectorAsMediator: true
  publicAddresses: [203.0.113.9]
  operatorAPIServer: ""
  serviceHubAPIServer: ""
  initToken: ""
  edgeLabels: [node-role.kubernetes.io/edge=]
  connectorLabels: [node-role.kubernetes.io/connector=]
operator:
  replicas: 1
  autoKeepIPPools: true
  service: { nodePort: 30303 }
  logLevel: 3
  endpointIDFormat: "C=CN, O=fabedge.io, CN={node}"
  certOrgName: fabedge.io
  certValidityPeriod: 3650
  tokenValidPeriod: 12h
  resources: {}
connector: { replicas: 1, syncPeriod: 1m, logLevel: 3, strategy: { type: Recreate }, resources: {} }
keepalived: { create: true, vip: 10.0.0.9, interface: eth0, routerID: 51 }
strongswan: { image: {} }
agent:
  args: { LOG_LEVEL: "3", MASQ_OUTGOING: "true", ENABLE_PROXY: "false", ENABLE_DNS: "false" }
  resources: {}
cert: { image: { tag: v0.5.0 } }
cloudAgent: { resources: { requests: { cpu: 100m } } }
fabDNS: { create: false, replicas: 1 }
serviceHub: { allowCreateNamespace: true, service: { nodePort: 30000 } }
