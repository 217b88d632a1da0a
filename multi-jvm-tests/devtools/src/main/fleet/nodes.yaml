apiVersion: v1
kind: Node
metadata: { name: hub, labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud } }
spec: { podCIDRs: [10.128.0.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.1.2 }] }
---
apiVersion: v1
kind: Node
metadata: { name: a, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: a } }
spec: { podCIDRs: [10.128.1.0/24] }
status: { addresses: [{ type: InternalIP, address: 192.168.1.11 }] }
---
apiVersion: v1
kind: Node
metadata: { name: b, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: b } }
spec: { podCIDRs: [10.128.2.0/24] }
status: { addresses: [{ type: InternalIP, address: 192.168.2.11 }] }
