# Two connectors, and one edge behind each type of NAT. See docs/concepts/paths.md.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: paths }
spec:
  sites:
    - { name: cloud1, nat: false, subnet: 10.99.1.0/24 }
    - { name: cloud2, nat: false, subnet: 10.99.2.0/24 }
    - { name: home, nat: true, subnet: 192.168.1.0/24 }
    - { name: carrier, nat: double, subnet: 192.168.2.0/24 }
    - { name: office, nat: symmetric, subnet: 192.168.3.0/24 }
    - { name: edge4, nat: false, subnet: 10.99.4.0/24 }
    - { name: shop, nat: address-dependent, subnet: 192.168.5.0/24 }
    - { name: campus, nat: endpoint-independent, subnet: 192.168.6.0/24 }
  nodes:
    - { name: cloud1, site: cloud1, address: 10.99.1.2 }
    - { name: cloud2, site: cloud2, address: 10.99.2.2 }
    - { name: edge1, site: home, address: 192.168.1.11 }
    - { name: edge2, site: carrier, address: 192.168.2.12 }
    - { name: edge3, site: office, address: 192.168.3.13 }
    - { name: edge4, site: edge4, address: 10.99.4.2 }
    - { name: edge5, site: shop, address: 192.168.5.15 }
    - { name: edge6, site: campus, address: 192.168.6.16 }
    - { name: edge7, site: campus, address: 192.168.6.17 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: cloud2-a, node: cloud2 }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
    - { name: edge3-a, node: edge3 }
    - { name: edge4-a, node: edge4 }
    - { name: edge5-a, node: edge5 }
    - { name: edge6-a, node: edge6 }
    - { name: edge7-a, node: edge7 }
