# A headless Service for the same pods, also published as tills.default.svc.global.
apiVersion: v1
kind: Service
metadata:
  name: tills
  namespace: default
  labels: { fabedge.io/global-service: "true" }
spec:
  clusterIP: None
  ports: [{ name: web, port: 8080 }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: tills-1
  namespace: default
  labels: { kubernetes.io/service-name: tills }
addressType: IPv4
ports: [{ name: web, port: 8080 }]
endpoints:
  - { addresses: [10.244.0.2], hostname: cloud1-a, nodeName: cloud1, targetRef: { kind: Pod, name: cloud1-a } }
  - { addresses: [10.244.2.2], hostname: edge2-a, nodeName: edge2, targetRef: { kind: Pod, name: edge2-a } }
  - { addresses: [10.244.3.2], hostname: edge3-a, nodeName: edge3, targetRef: { kind: Pod, name: edge3-a } }
