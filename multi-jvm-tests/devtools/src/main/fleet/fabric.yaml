apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: shops }
spec:
  clusterCIDRs: [10.128.0.0/10]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: hub, publicAddresses: [10.99.1.2] }]
