# Two connectors, an edge behind NAT on a poor mobile link, and a public edge.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: weak-links }
spec:
  sites:
    - { name: cloud1, nat: false, subnet: 10.99.1.0/24 }
    - { name: cloud2, nat: false, subnet: 10.99.2.0/24 }
    - { name: ship, nat: true, subnet: 192.168.1.0/24, link: poor-4g }
    - { name: port, nat: false, subnet: 10.99.4.0/24 }
  nodes:
    - { name: cloud1, site: cloud1, address: 10.99.1.2 }
    - { name: cloud2, site: cloud2, address: 10.99.2.2 }
    - { name: edge1, site: ship, address: 192.168.1.11 }
    - { name: edge2, site: port, address: 10.99.4.2 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: edge1-a, node: edge1 }
    - { name: edge1-b, node: edge1 }
    - { name: edge2-a, node: edge2 }
