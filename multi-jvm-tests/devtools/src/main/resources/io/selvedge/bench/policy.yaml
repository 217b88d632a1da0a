# The lab for the policy benchmark, which adds its own pods and turns enforcement on for the site `with` only.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: bench }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: with, nat: true, subnet: 192.168.50.0/24 }
    - { name: without, nat: true, subnet: 192.168.60.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: with, address: 192.168.50.11 }
    - { name: edge2, site: without, address: 192.168.60.12 }
    - { name: edge3, site: with, address: 192.168.50.13 }
    - { name: edge4, site: without, address: 192.168.60.14 }
  pods: [%s]
---
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
  networkPolicy: { enabled: false }
---
apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud } }
spec: { podCIDRs: [10.244.0.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: with } }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: without } }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: with } }
spec: { podCIDRs: [10.244.3.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge4, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: without } }
spec: { podCIDRs: [10.244.4.0/24] }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: with }
spec: { members: [beijing.edge1, beijing.edge3] }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: without }
spec: { members: [beijing.edge2, beijing.edge4] }
