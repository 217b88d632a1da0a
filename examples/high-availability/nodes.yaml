apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
spec: { podCIDRs: [10.244.10.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: auth1, labels: { node-role.kubernetes.io/cloud-agent: "" } }
spec: { podCIDRs: [10.244.11.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: auth2, labels: { node-role.kubernetes.io/cloud-agent: "" } }
spec: { podCIDRs: [10.244.12.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: auth3, labels: { node-role.kubernetes.io/cloud-agent: "" } }
spec: { podCIDRs: [10.244.13.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-a } }
spec: { podCIDRs: [10.244.1.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-b } }
spec: { podCIDRs: [10.244.2.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-b } }
spec: { podCIDRs: [10.244.3.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge4, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant-c } }
spec: { podCIDRs: [10.244.4.0/24] }
