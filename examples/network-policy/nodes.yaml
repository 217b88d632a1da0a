# The nodes, as Kubernetes Node objects. Labels assign roles and sites.
apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels:
    node-role.kubernetes.io/connector: ""
    selvedge.io/site: cloud
    topology.kubernetes.io/region: cn-north-1
    topology.kubernetes.io/zone: cn-north-1a
  annotations:
    fabedge.io/node-public-addresses: "10.99.1.2"
spec:
  podCIDRs: [10.244.0.0/24]
status:
  addresses:
    - { type: InternalIP, address: 10.99.1.2 }
---
# edge1 and edge2 share a LAN behind one NAT.
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels:
    node-role.kubernetes.io/edge: ""
    selvedge.io/site: store
spec:
  podCIDRs: [10.244.1.0/24]
status:
  addresses:
    - { type: InternalIP, address: 192.168.50.11 }
---
apiVersion: v1
kind: Node
metadata:
  name: edge2
  labels:
    node-role.kubernetes.io/edge: ""
    selvedge.io/site: store
spec:
  podCIDRs: [10.244.2.0/24]
status:
  addresses:
    - { type: InternalIP, address: 192.168.50.12 }
