apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: west }
spec:
  cloudCNI: calico
  clusterCIDRs: [10.244.0.0/16, 10.245.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  podPools: [{ cidr: 10.245.0.0/16, maskSize: 24 }]
  connectors:
    - { node: cloud1, publicAddresses: [10.99.1.2] }
    - { node: cloud2, publicAddresses: [10.99.1.3] }
---
apiVersion: crd.projectcalico.org/v1
kind: IPPool
metadata: { name: default-ipv4-ippool }
spec: { cidr: 10.244.0.0/16, ipipMode: Never, vxlanMode: Always, natOutgoing: true }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "" }
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.1.128 }
status: { addresses: [{ type: InternalIP, address: 10.99.1.2 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: cloud2
  labels: { node-role.kubernetes.io/connector: agent }
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.2.128 }
status: { addresses: [{ type: InternalIP, address: 10.99.1.3 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: agent
  labels: { node-role.kubernetes.io/cloud-agent: "" }
  annotations: { projectcalico.org/IPv4VXLANTunnelAddr: 10.244.3.128 }
status: { addresses: [{ type: InternalIP, address: 10.99.1.4 }] }
---
apiVersion: v1
kind: Node
metadata:
  name: edge1
  labels: { node-role.kubernetes.io/edge: "" }
status: { addresses: [{ type: InternalIP, address: 192.168.50.11 }] }
