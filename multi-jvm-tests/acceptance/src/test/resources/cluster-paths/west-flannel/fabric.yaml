apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: west }
spec:
  cloudCNI: flannel
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors:
    - { node: cloud1, publicAddresses: [10.99.1.2] }
    - { node: cloud2, publicAddresses: [10.99.1.3] }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "" }
spec: { podCIDRs: [10.244.0.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.1.2 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud2
  labels: { node-role.kubernetes.io/connector: agent }
spec: { podCIDRs: [10.244.1.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.1.3 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: agent
  labels: { node-role.kubernetes.io/cloud-agent: "" }
spec: { podCIDRs: [10.244.2.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.1.4 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels: { node-role.kubernetes.io/edge: "" }
spec: { podCIDRs: [10.244.3.0/24] }
status: { addresses: [{ type: InternalIP, address: 192.168.50.11 }] }
