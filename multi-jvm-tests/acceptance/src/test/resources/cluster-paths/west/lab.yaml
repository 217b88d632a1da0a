apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: west }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: store, nat: true, subnet: 192.168.50.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: cloud2, site: cloud, address: 10.99.1.3 }
    - { name: agent, site: cloud, address: 10.99.1.4 }
    - { name: edge1, site: store, address: 192.168.50.11 }
  pods:
    - { name: west-cloud1, node: cloud1 }
    - { name: west-cloud2, node: cloud2 }
    - { name: west-agent, node: agent }
    - { name: west-edge, node: edge1 }
    - { name: west-web, node: agent }
