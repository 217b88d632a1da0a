apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: hq }
spec:
  sites: [{ name: cloud, nat: false, subnet: 10.99.2.0/24 }]
  nodes: [{ name: cloud1, site: cloud, address: 10.99.2.2 }]
  pods: [{ name: hq-cloud, node: cloud1 }]
