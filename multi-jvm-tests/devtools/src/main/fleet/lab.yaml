# The lab of 'selvedge bench fleet'. The symmetric NATs make the edges use the connector.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: shops }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: a, nat: symmetric, subnet: 192.168.1.0/24 }
    - { name: b, nat: symmetric, subnet: 192.168.2.0/24 }
  nodes:
    - { name: hub, site: cloud, address: 10.99.1.2 }
    - { name: a, site: a, address: 192.168.1.11 }
    - { name: b, site: b, address: 192.168.2.11 }
  pods: [{ name: a-p, node: a }, { name: b-p, node: b }]
