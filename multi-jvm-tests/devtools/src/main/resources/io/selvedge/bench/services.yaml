# The lab for the Service benchmarks, which add their own pods.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: bench }
spec:
  sites: [{ name: cloud, nat: false, subnet: 10.99.1.0/24 }, { name: plant, nat: true, subnet: 192.168.50.0/24 }]
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: plant, address: 192.168.50.11 }
    - { name: edge2, site: plant, address: 192.168.50.12 }
  pods: [%s]
---
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
---
apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud } }
spec: { podCIDRs: [10.244.0.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: plant }
spec: { members: [beijing.edge1, beijing.edge2] }
