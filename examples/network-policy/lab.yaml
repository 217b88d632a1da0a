# The sites, nodes and pods of this example. Used only by `selvedge lab`.
# The lab creates a Pod manifest for each pod that has a namespace, labels or named ports.
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: network-policy }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: store, nat: true, subnet: 192.168.50.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: store, address: 192.168.50.11 }
    - { name: edge2, site: store, address: 192.168.50.12 }
  pods:
    - { name: monitor, node: cloud1, namespace: ops, labels: { app: monitor } }
    - name: db
      node: edge1
      namespace: shop
      labels: { app: db }
      ports: [{ name: query, containerPort: 8080 }]
    - { name: web, node: edge2, namespace: shop, labels: { app: web } }
    - { name: batch, node: edge2, namespace: shop, labels: { app: batch } }
