# The objects of a FabEdge 1.0 installation that manages edge3. FabEdge itself does not run in the
# test, because it needs ESP support in the kernel.
apiVersion: v1
kind: Namespace
metadata: { name: fabedge }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: fabedge-operator, namespace: fabedge }
spec:
  replicas: 0
  selector: { matchLabels: { app: fabedge-operator } }
  template:
    metadata: { labels: { app: fabedge-operator } }
    spec:
      containers:
      - name: operator
        image: localhost/pause:1
        args: [--cluster=beijing, --cluster-role=host, --cni-type=flannel, --cluster-cidr=10.244.0.0/16,
          --edge-labels=node-role.kubernetes.io/edge=, --connector-public-addresses=10.99.1.3,
          --connector-subnets=10.96.0.0/16, --connector-as-mediator=true]
        env: [{ name: AGENT_ARG_ENABLE_PROXY, value: "false" }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: fabedge-agent-config-edge3, namespace: fabedge, labels: { fabedge.io/created-by: fabedge-operator } }
data:
  tunnels.yaml: |
    id: C=CN, O=fabedge.io, CN=beijing.edge3
    name: beijing.edge3
    publicAddresses: [192.168.50.13]
    subnets: [10.244.3.0/24]
    nodeSubnets: [192.168.50.13]
    type: EdgeNode
    peers:
    - id: C=CN, O=fabedge.io, CN=beijing.connector
      name: beijing.connector
      publicAddresses: [10.99.1.3]
      subnets: [10.96.0.0/16, 10.244.0.0/24]
      nodeSubnets: [10.99.1.2]
      type: Connector
    - id: C=CN, O=fabedge.io, CN=tianjin.edge1
      name: tianjin.edge1
      publicAddresses: [10.99.7.2]
      subnets: [10.250.1.0/24]
      nodeSubnets: [10.99.7.2]
      type: EdgeNode
---
apiVersion: v1
kind: ConfigMap
metadata: { name: connector-config, namespace: fabedge }
data:
  tunnels.yaml: |
    id: C=CN, O=fabedge.io, CN=beijing.connector
    name: beijing.connector
    publicAddresses: [10.99.1.3]
    subnets: [10.96.0.0/16, 10.244.0.0/24]
    type: Connector
    peers:
    - { name: beijing.edge3, subnets: [10.244.3.0/24], nodeSubnets: [192.168.50.13], type: EdgeNode }
    - { name: tianjin.connector, publicAddresses: [10.99.8.2], subnets: [10.250.0.0/24], type: Connector }
