apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
spec: { podCIDRs: [10.244.0.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop-a } }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop-b } }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop-b, selvedge.io/agent: systemd } }
spec: { podCIDRs: [10.244.3.0/24] }
