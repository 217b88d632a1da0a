apiVersion: fabedge.io/v1alpha1
kind: Community
metadata:
  name: line-1
spec:
  members: [beijing.edge1, beijing.edge2, beijing.edge3, beijing.edge4, beijing.edge5]
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata:
  name: line-2
spec:
  members: [beijing.edge3, beijing.edge6, beijing.edge7]
