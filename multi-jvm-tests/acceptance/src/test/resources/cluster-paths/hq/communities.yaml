apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: east }
---
apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: west }
---
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: members }
spec:
  members: [east.connector, west.connector, west.edge1]
---
# The host's pods reach only the cloud pods of west.
apiVersion: fabedge.io/v1alpha1
kind: Community
metadata: { name: clouds }
spec:
  members: [hq.connector, west.connector]
