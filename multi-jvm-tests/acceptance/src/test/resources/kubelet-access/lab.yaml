apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: kubelets }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: shop-a, nat: true, subnet: 192.168.1.0/24 }
    - { name: shop-b, nat: true, subnet: 192.168.1.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: shop-a, address: 192.168.1.10 }
    - { name: edge2, site: shop-b, address: 192.168.1.10 }
    - { name: edge3, site: shop-b, address: 192.168.1.11 }
  pods:
    - { name: cloud1-a, node: cloud1 }
