apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: line-1 }
spec: { members: [beijing.edge1, beijing.edge2, beijing.edge3] }
