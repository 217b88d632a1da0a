apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: shanghai }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: clouds }
spec: { members: [beijing.connector, shanghai.connector] }
