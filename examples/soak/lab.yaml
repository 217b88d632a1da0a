# The lab of `selvedge soak`. auth1 also runs the API server and the database.
# edge1 to edge4 are on weak links, and get faults. edge1 and edge2 share a LAN, and edge3 reaches them only through a relay.
# edge5 to edge8 are on perfect links, and must lose no packet. edge9 is removed, and joins again.
# The soak creates more pods, Communities, Services and policies.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: soak }
spec:
  sites:
    - { name: zone-a, nat: false, subnet: 10.99.1.0/24 }
    - { name: zone-b, nat: false, subnet: 10.99.2.0/24 }
    - { name: core, nat: false, subnet: 10.99.3.0/24 }
    - { name: plant, nat: true, subnet: 192.168.1.0/24, link: 4g }
    - { name: ship, nat: symmetric, subnet: 192.168.2.0/24, link: poor-4g }
    - { name: island, nat: false, subnet: 10.99.4.0/24, link: satellite }
    - { name: office, nat: true, subnet: 192.168.5.0/24 }
    - { name: shop, nat: true, subnet: 192.168.7.0/24 }
    - { name: depot, nat: symmetric, subnet: 192.168.8.0/24 }
  nodes:
    - { name: cloud1, site: zone-a, address: 10.99.1.2 }
    - { name: edge1, site: plant, address: 192.168.1.11 }
    - { name: edge2, site: plant, address: 192.168.1.12 }
    - { name: edge3, site: ship, address: 192.168.2.13 }
    - { name: edge4, site: island, address: 10.99.4.2 }
    - { name: cloud2, site: zone-b, address: 10.99.2.2 }
    - { name: edge5, site: office, address: 192.168.5.15 }
    - { name: edge6, site: office, address: 192.168.5.16 }
    - { name: edge7, site: shop, address: 192.168.7.17 }
    - { name: edge8, site: depot, address: 192.168.8.18 }
    - { name: edge9, site: depot, address: 192.168.8.19 }
    - { name: auth1, site: core, address: 10.99.3.11 }
    - { name: auth2, site: core, address: 10.99.3.12 }
    - { name: auth3, site: core, address: 10.99.3.13 }
  pods:
    - { name: cloud1-a, node: cloud1, labels: { app: steady } }
    - { name: cloud2-a, node: cloud2, labels: { app: steady } }
    - { name: edge1-a, node: edge1, labels: { app: steady } }
    - { name: edge5-a, node: edge5, labels: { app: steady } }
    - { name: edge6-a, node: edge6, labels: { app: steady } }
    - { name: edge7-a, node: edge7, labels: { app: steady } }
    - { name: edge8-a, node: edge8, labels: { app: steady } }
    - { name: moving, node: edge2, namespace: plain } # A policy would block it after an offline move.
