# A fabric whose cloud nodes use Calico as their CNI.
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  cloudCNI: calico
  clusterCIDRs: [10.244.0.0/16, 10.245.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  podPools: [{ cidr: 10.245.0.0/16, maskSize: 24 }]
  nodeCIDRs: { cloud: [10.99.1.0/24], edges: [192.168.0.0/16] }
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
---
apiVersion: crd.projectcalico.org/v1
kind: IPPool
metadata: { name: default-ipv4-ippool }
spec: { cidr: 10.244.0.0/16, ipipMode: Never, vxlanMode: Always, natOutgoing: true }
