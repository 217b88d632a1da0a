apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: move }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant-a, nat: true, subnet: 192.168.50.0/24 }
    - { name: plant-b, nat: true, subnet: 192.168.60.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: spare, site: cloud, address: 10.99.1.9 }
    - { name: edge1, site: plant-a, address: 192.168.50.11 }
    - { name: edge2, site: plant-b, address: 192.168.60.11 }
  pods:
    - { name: spare-a, node: spare }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
