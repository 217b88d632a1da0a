apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: all }
spec: { members: [beijing.edge1, beijing.edge2, beijing.edge3] }
