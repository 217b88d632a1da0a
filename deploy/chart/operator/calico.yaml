# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Calico masquerades traffic to addresses outside its IPPools, so the operator maintains disabled
# IPPools for edges and other clusters.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: selvedge-operator-calico }
rules:
- apiGroups: [crd.projectcalico.org]
  resources: [ippools]
  verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: selvedge-operator-calico }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: selvedge-operator-calico }
subjects: [{ kind: ServiceAccount, name: cloud, namespace: selvedge }]
