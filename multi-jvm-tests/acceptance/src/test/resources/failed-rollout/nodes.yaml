apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: agent } }
spec: { podCIDRs: [10.244.11.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: cloud2, labels: { node-role.kubernetes.io/selvedge-authority: "" } }
spec: { podCIDRs: [10.244.12.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: cloud3, labels: { node-role.kubernetes.io/connector: agent } }
spec: { podCIDRs: [10.244.13.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-a, selvedge.io/ring: canary } }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-b } }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-c } }
spec: { podCIDRs: [10.244.3.0/24] }
