apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "" }
  # This address is borrowed from the block of cloud2, as happens when a pool has no free block.
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.9.190 }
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
