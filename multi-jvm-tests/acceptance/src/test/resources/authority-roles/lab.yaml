apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: roles }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant-a, nat: true, subnet: 192.168.50.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: cloud2, site: cloud, address: 10.99.1.3 }
    - { name: cloud3, site: cloud, address: 10.99.1.4 }
    - { name: edge1, site: plant-a, address: 192.168.50.11 }
  pods:
    - { name: cloud2-a, node: cloud2 }
    - { name: edge1-a, node: edge1 }
