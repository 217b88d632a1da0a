apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata:
  name: beijing
spec:
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors:
    - { node: cloud1, publicAddresses: [10.99.1.2] }
    - { node: cloud2, publicAddresses: [10.99.2.2] }
  connectorTCPPort: 443
