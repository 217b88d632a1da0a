# The sites, nodes and pods of suzhou. Used only by `selvedge lab`.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: suzhou }
spec:
  sites:
    - { name: cloud, nat: true, subnet: 192.168.70.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 192.168.70.2 }
  pods:
    - { name: sz-cloud, node: cloud1 }
