# The lab of `selvedge soak`: two connectors, and four edges on weak links. edge1 and edge2 share a LAN,
# and edge3 reaches them only through a relay. The soak creates the pods, Communities, Services and policies.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: soak }
spec:
  sites:
    - { name: zone-a, nat: false, subnet: 10.99.1.0/24 }
    - { name: zone-b, nat: false, subnet: 10.99.2.0/24 }
    - { name: plant, nat: true, subnet: 192.168.1.0/24, link: 4g }
    - { name: ship, nat: symmetric, subnet: 192.168.2.0/24, link: poor-4g }
    - { name: island, nat: false, subnet: 10.99.4.0/24, link: satellite }
  nodes:
    - { name: cloud1, site: zone-a, address: 10.99.1.2 }
    - { name: edge1, site: plant, address: 192.168.1.11 }
    - { name: edge2, site: plant, address: 192.168.1.12 }
    - { name: edge3, site: ship, address: 192.168.2.13 }
    - { name: edge4, site: island, address: 10.99.4.2 }
    - { name: cloud2, site: zone-b, address: 10.99.2.2 }
  pods: []
