# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Edges join with tokens of this service account, which has no permissions in Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent
  namespace: selvedge
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: selvedge-enrollment
rules:
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
- apiGroups: [""]
  resources: [nodes]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: selvedge-enrollment
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: selvedge-enrollment
subjects:
- kind: ServiceAccount
  name: cloud
  namespace: selvedge
