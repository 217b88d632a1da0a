apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: east }
spec:
  sites: [{ name: cloud, nat: true, subnet: 192.168.70.0/24 }]
  nodes: [{ name: cloud1, site: cloud, address: 192.168.70.2 }]
  pods: [{ name: east-cloud, node: cloud1 }]
