# Two connectors, and two edges that can reach each other only through the relay.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: standby }
spec:
  sites:
    - { name: cloud1, nat: false, subnet: 10.99.1.0/24 }
    - { name: cloud2, nat: false, subnet: 10.99.2.0/24 }
    - { name: home, nat: symmetric, subnet: 192.168.1.0/24 }
    - { name: office, nat: symmetric, subnet: 192.168.2.0/24 }
  nodes:
    - { name: cloud1, site: cloud1, address: 10.99.1.2 }
    - { name: cloud2, site: cloud2, address: 10.99.2.2 }
    - { name: edge1, site: home, address: 192.168.1.11 }
    - { name: edge2, site: office, address: 192.168.2.12 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: cloud2-a, node: cloud2 }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
