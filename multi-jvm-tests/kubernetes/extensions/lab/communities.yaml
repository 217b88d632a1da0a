apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: plant-a }
spec: { members: [beijing.edge1, beijing.edge2] }
