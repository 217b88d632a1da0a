# A shop with two edges behind a slow router with a long queue, and a public edge.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: uplink }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: shop, nat: true, subnet: 192.168.1.0/24, link: delay=20ms rate=10mbit queue=500ms }
    - { name: office, nat: false, subnet: 10.99.3.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: shop, address: 192.168.1.11 }
    - { name: edge2, site: shop, address: 192.168.1.12 }
    - { name: edge3, site: office, address: 10.99.3.2 }
  pods:
    - { name: camera, node: edge1 }
    - { name: till, node: edge1 }
    - { name: edge2-a, node: edge2 }
    - { name: edge3-a, node: edge3 }
    - { name: cloud1-a, node: cloud1 }
