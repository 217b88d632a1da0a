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
