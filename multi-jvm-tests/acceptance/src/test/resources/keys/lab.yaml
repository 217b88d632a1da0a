# cloud1 is the connector and the first authority. auth1 and auth2 can become authority nodes.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: keys }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant-a, nat: true, subnet: 192.168.50.0/24 }
    - { name: plant-b, nat: true, subnet: 192.168.60.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: auth1, site: cloud, address: 10.99.1.11 }
    - { name: auth2, site: cloud, address: 10.99.1.12 }
    - { name: edge1, site: plant-a, address: 192.168.50.11 }
    - { name: edge2, site: plant-b, address: 192.168.60.11 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
