apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "" }
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.7.64 }
status: { addresses: [{ type: InternalIP, address: 10.99.1.2 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud2
  labels: { node-role.kubernetes.io/cloud-agent: "" }
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.9.128 }
status: { addresses: [{ type: InternalIP, address: 10.99.1.3 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels: { node-role.kubernetes.io/edge: "" }
status: { addresses: [{ type: InternalIP, address: 192.168.50.11 }] }
