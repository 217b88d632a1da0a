# A Service for the lab in examples/demo, whose pods listen on TCP 8080 and UDP 8053.
apiVersion: v1
kind: Service
metadata:
  name: till
  namespace: default
  annotations:
    selvedge.io/nearest: node,site,zone,region,all
spec:
  clusterIP: 10.96.0.5
  ports:
    - { name: web, port: 80, targetPort: 8080 }
    - { name: echo, port: 53, protocol: UDP, targetPort: 8053 }
---
# In a Kubernetes cluster, the EndpointSlice controller creates this object.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: till-1
  namespace: default
  labels: { kubernetes.io/service-name: till }
addressType: IPv4
ports:
  - { name: web, port: 8080 }
  - { name: echo, port: 8053, protocol: UDP }
endpoints:
  - { addresses: [10.244.0.2], nodeName: cloud1, targetRef: { kind: Pod, name: cloud1-a } }
  - { addresses: [10.244.2.2], nodeName: edge2, targetRef: { kind: Pod, name: edge2-a } }
  - { addresses: [10.244.3.2], nodeName: edge3, targetRef: { kind: Pod, name: edge3-a } }
