# A fleet that can grow to three authority nodes. cloud1 is the connector and the first authority, and
# runs the API server and the database. auth1 to auth3 start as cloud workers. Use with --kubelet.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: ha }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant-a, nat: true, subnet: 192.168.50.0/24 }
    - { name: plant-b, nat: true, subnet: 192.168.60.0/24 }
    - { name: plant-c, nat: true, subnet: 192.168.70.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: auth1, site: cloud, address: 10.99.1.11 }
    - { name: auth2, site: cloud, address: 10.99.1.12 }
    - { name: auth3, site: cloud, address: 10.99.1.13 }
    - { name: edge1, site: plant-a, address: 192.168.50.11 }
    - { name: edge2, site: plant-b, address: 192.168.60.11 }
    - { name: edge3, site: plant-b, address: 192.168.60.12 }
    - { name: edge4, site: plant-c, address: 192.168.70.11 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: auth1-a, node: auth1 }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
    - { name: edge3-a, node: edge3 }
    - { name: edge4-a, node: edge4 }
