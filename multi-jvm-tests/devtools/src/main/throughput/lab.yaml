# The lab of `selvedge bench throughput`, which also attaches the other candidates to its LAN.
# The connector is on this LAN too, so that relayed and direct paths use equal links.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: throughput }
spec:
  sites:
    - { name: plant, nat: false, subnet: 10.99.2.0/24 }
  nodes:
    - { name: cloud1, site: plant, address: 10.99.2.2 }
    - { name: edge1, site: plant, address: 10.99.2.11 }
    - { name: edge2, site: plant, address: 10.99.2.12 }
    - { name: edge3, site: plant, address: 10.99.2.13 }
    - { name: edge4, site: plant, address: 10.99.2.14 }
    - { name: edge5, site: plant, address: 10.99.2.15 }
  pods:
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
    - { name: edge3-a, node: edge3 }
    - { name: edge4-a, node: edge4 }
    - { name: edge5-a, node: edge5 }
