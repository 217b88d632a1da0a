# The layout of the chart's production profile: cloud2 runs the authority, and the connector cloud1 does not.
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  cloudCNI: flannel
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
