# The Community and the policy of the flows that run throughout the soak. They never change.
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: steady }
spec: { members: [beijing.edge1, beijing.edge5, beijing.edge6, beijing.edge7, beijing.edge8, beijing.edge9] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: steady, namespace: default }
spec:
  podSelector: { matchLabels: { app: steady } }
  ingress: [{ from: [{ podSelector: { matchLabels: { app: steady } } }] }]
