apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: east }
spec:
  clusterCIDRs: [10.241.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [192.168.70.2] }]
---
apiVersion: v1
kind: Node
metadata:
  name: cloud1
  labels: { node-role.kubernetes.io/connector: "" }
spec: { podCIDRs: [10.241.0.0/24] }
status: { addresses: [{ type: InternalIP, address: 192.168.70.2 }] }
