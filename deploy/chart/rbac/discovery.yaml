# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Lets a cloud node list the pods of other cloud nodes to find the Akka cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: selvedge-discovery
  namespace: selvedge
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: selvedge-discovery
  namespace: selvedge
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: selvedge-discovery
subjects:
- kind: ServiceAccount
  name: cloud
  namespace: selvedge
