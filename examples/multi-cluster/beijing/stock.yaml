# A headless global Service that runs in all three clusters.
apiVersion: v1
kind: Service
metadata:
  name: stock
  namespace: default
  labels: { fabedge.io/global-service: "true" }
spec:
  clusterIP: None
  ports: [{ name: web, port: 8080 }]
---
# In a Kubernetes cluster, the EndpointSlice controller creates this object.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: stock-1
  namespace: default
  labels: { kubernetes.io/service-name: stock }
addressType: IPv4
ports: [{ name: web, port: 8080 }]
endpoints:
  - { addresses: [10.244.0.2], hostname: bj-cloud, nodeName: cloud1, targetRef: { kind: Pod, name: bj-cloud } }
