# The sites, nodes and pods of shanghai. Used only by `selvedge lab`.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: shanghai }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.2.0/24 }
    - { name: store, nat: true, subnet: 192.168.50.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.2.2 }
    - { name: edge1, site: store, address: 192.168.50.11 }
  pods:
    - { name: sh-cloud, node: cloud1 }
    - { name: sh-edge, node: edge1 }
