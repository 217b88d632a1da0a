# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Permission to create privileged pods amounts to root on every node, so this Role is separate from
# the permissions that every installation needs.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: selvedge-operator, namespace: selvedge }
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, create, delete]
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [daemonsets]
  verbs: [list, watch, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: selvedge-operator, namespace: selvedge }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: selvedge-operator }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: selvedge }]
---
# The operator removes the taint of an edge whose kubelet waits for its address. The admission policy
# selvedge-node-writes limits this permission to that change.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: selvedge-operator-nodes }
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: selvedge-operator-nodes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: selvedge-operator-nodes }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: selvedge }]
