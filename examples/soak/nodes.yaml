apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels:
    node-role.kubernetes.io/connector: ""
    selvedge.io/site: cloud
    topology.kubernetes.io/zone: a
spec: { podCIDRs: [10.244.101.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud2
  labels: { node-role.kubernetes.io/connector: agent, selvedge.io/site: cloud }
spec: { podCIDRs: [10.244.102.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge2
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge3
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: ship }
spec: { podCIDRs: [10.244.3.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge4
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: island }
spec: { podCIDRs: [10.244.4.0/24] }
