# A fabric whose cloud nodes use Flannel as their CNI.
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata: { name: beijing }
spec:
  cloudCNI: flannel
  clusterCIDRs: [10.244.0.0/16]
  serviceCIDRs: [10.96.0.0/16]
  nodeCIDRs: { cloud: [10.99.1.0/24], edges: [192.168.0.0/16] }
  connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
