# The pod CIDRs differ between the clusters. The Service CIDRs may be equal.
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: suzhou }
spec:
  zone: suzhou
  region: east
  clusterCIDRs: [10.246.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  # The connector is behind NAT, so other clusters cannot reach this address. It initiates the tunnels itself.
  connectors: [{ node: cloud1, publicAddresses: [192.168.70.2] }]
