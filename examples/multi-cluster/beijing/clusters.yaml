# The members. A Cluster without a spec accepts the CIDRs with which the member joins.
apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: shanghai }
---
apiVersion: fabedge.io/v1alpha1
kind: Cluster
metadata: { name: suzhou }
