# The Community lets the pods of the two edges communicate. Network policies restrict that traffic.
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata:
  name: store
spec:
  members: [beijing.edge1, beijing.edge2]
