apiVersion: v1
kind: Node
metadata: { name: auth1, labels: { node-role.kubernetes.io/selvedge-authority: "" } }
spec: { podCIDRs: [10.244.111.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: auth2, labels: { node-role.kubernetes.io/selvedge-authority: "" } }
spec: { podCIDRs: [10.244.112.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: auth3, labels: { node-role.kubernetes.io/selvedge-authority: "" } }
spec: { podCIDRs: [10.244.113.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: agent } }
spec: { podCIDRs: [10.244.101.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: cloud2, labels: { node-role.kubernetes.io/connector: agent } }
spec: { podCIDRs: [10.244.102.0/24] }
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
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: ship } }
spec: { podCIDRs: [10.244.3.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge4, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: island } }
spec: { podCIDRs: [10.244.4.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge5, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: office } }
spec: { podCIDRs: [10.244.5.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge6, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: office } }
spec: { podCIDRs: [10.244.6.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge7, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: shop } }
spec: { podCIDRs: [10.244.7.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge8, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: depot } }
spec: { podCIDRs: [10.244.8.0/24] }
---
apiVersion: v1
kind: Node
metadata: { name: edge9, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: depot } }
spec: { podCIDRs: [10.244.9.0/24] }
