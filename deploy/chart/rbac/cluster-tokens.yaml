# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# The permission with which a host cluster writes spec.token of its Cluster objects. The admission
# policy selvedge-cluster-tokens rejects changes to the rest of the spec.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: selvedge-cluster-tokens }
rules:
- apiGroups: [fabedge.io]
  resources: [clusters]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: selvedge-cluster-tokens }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: selvedge-cluster-tokens }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: selvedge }]
---
# The permission with which a member reads its own token, also without the operator's Role.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: selvedge-member-token, namespace: selvedge }
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [cluster-token]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: selvedge-member-token, namespace: selvedge }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: selvedge-member-token }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: selvedge }]
