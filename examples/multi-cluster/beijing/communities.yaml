# Only the host defines the Communities that connect clusters. CLUSTER.connector means all cloud pods of a cluster.
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: shop }
spec:
  members: [beijing.connector, shanghai.connector, shanghai.edge1, suzhou.connector]
---
# Beijing's edge reaches Shanghai's edge, but not the cloud pods of the members.
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: stores }
spec:
  members: [beijing.edge1, shanghai.edge1]
