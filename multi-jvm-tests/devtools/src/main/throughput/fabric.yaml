apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: bench }
spec:
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  connectors: [{ node: cloud1, publicAddresses: [10.99.2.2] }]
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: userspace }
spec: { members: [bench.edge1, bench.edge2, bench.edge5] }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: libipsec }
spec: { members: [bench.edge3, bench.edge4] }
---
apiVersion: v1
kind: Node
metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "", selvedge.io/site: cloud } }
spec: { podCIDRs: [10.244.0.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.2 }] }
---
apiVersion: v1
kind: Node
metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.1.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.11 }] }
---
apiVersion: v1
kind: Node
metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.2.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.12 }] }
---
apiVersion: v1
kind: Node
metadata: { name: edge3, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.3.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.13 }] }
---
apiVersion: v1
kind: Node
metadata: { name: edge4, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.4.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.14 }] }
---
apiVersion: v1
kind: Node
metadata: { name: edge5, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: plant } }
spec: { podCIDRs: [10.244.5.0/24] }
status: { addresses: [{ type: InternalIP, address: 10.99.2.15 }] }
