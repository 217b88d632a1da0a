apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud }
spec: { podCIDRs: [10.244.0.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge2
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge3
  labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: office }
spec: { podCIDRs: [10.244.3.0/24] }
