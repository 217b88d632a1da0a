# The network of examples/demo, with the pods of NetworkPolicyIT. The digit in a name is that of the edge, or 0 for the cloud.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: policies }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant-a, nat: true, subnet: 192.168.50.0/24 }
    - { name: plant-b, nat: true, subnet: 192.168.60.0/24 }
    - { name: edge4, nat: false, subnet: 10.99.4.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: plant-a, address: 192.168.50.11 }
    - { name: edge2, site: plant-a, address: 192.168.50.12 }
    - { name: edge3, site: plant-b, address: 192.168.60.13 }
    - { name: edge4, site: edge4, address: 10.99.4.2 }
  pods:
    - name: db
      node: edge1
      namespace: shop
      labels: { app: db }
      ports: [{ name: query, containerPort: 8080 }, { name: echo, containerPort: 8053, protocol: UDP }]
    - { name: ops2, node: edge2, namespace: ops, labels: { app: web } }
    - { name: web0, node: cloud1, namespace: shop, labels: { app: web } }
    - { name: web1, node: edge1, namespace: shop, labels: { app: web } }
    - { name: web2, node: edge2, namespace: shop, labels: { app: web } }
    - { name: web3, node: edge3, namespace: shop, labels: { app: web } }
    - { name: web4, node: edge4, namespace: shop, labels: { app: web } }
    - { name: job0, node: cloud1, namespace: shop, labels: { app: job } }
    - { name: job1, node: edge1, namespace: shop, labels: { app: job } }
    - { name: job2, node: edge2, namespace: shop, labels: { app: job } }
    - { name: job4, node: edge4, namespace: shop, labels: { app: job } }
