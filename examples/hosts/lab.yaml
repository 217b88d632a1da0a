# edge1 boots Debian with systemd and installs the package. For Debian's kernel, use "host: qemu".
apiVersion: selvedge.io/v1alpha1
kind: Lab
metadata: { name: hosts }
spec:
  sites:
    - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
    - { name: plant, nat: true, subnet: 192.168.50.0/24 }
    - { name: office, nat: false, subnet: 10.99.2.0/24 }
  nodes:
    - { name: cloud1, site: cloud, address: 10.99.1.2 }
    - { name: edge1, site: plant, address: 192.168.50.11, host: container }
    - { name: edge2, site: office, address: 10.99.2.2 }
  pods:
    - { name: cloud1-a, node: cloud1 }
    - { name: edge1-a, node: edge1 }
    - { name: edge2-a, node: edge2 }
