apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  clusterCIDRs: [10.244.0.0/16, "fd00:244::/48"]
  serviceCIDRs: [10.96.0.0/16, "fd00:96::/112"]
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
---
apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud } }
spec: { podCIDRs: [10.244.0.0/24, "fd00:244::/64"] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.1.0/24, "fd00:244:0:1::/64"] }
