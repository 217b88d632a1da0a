# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# The minimal Kubernetes permissions of the cloud node that reads the intent.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cloud
  namespace: selvedge
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: selvedge-cloud
rules:
- apiGroups: [""]
  resources: [nodes, services, namespaces, pods]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [servicecidrs, networkpolicies]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [fabedge.io]
  resources: [communities, clusters]
  verbs: [list, watch]
- apiGroups: [selvedge.io]
  resources: [fabrics]
  verbs: [list, watch]
- apiGroups: [crd.projectcalico.org] # with Calico, these objects contain the pod address ranges
  resources: [ippools, ipamblocks]
  verbs: [list, watch]
- apiGroups: [dns.fabedge.io]
  resources: [globalservices]
  verbs: [list, watch]
# The first two kinds are not supported, and are read only to warn about them.
- apiGroups: [policy.networking.k8s.io]
  resources: [adminnetworkpolicies, baselineadminnetworkpolicies, clusternetworkpolicies]
  verbs: [list, watch]
# Health is reported in the status of these objects.
- apiGroups: [""]
  resources: [nodes/status]
  verbs: [patch]
- apiGroups: [fabedge.io]
  resources: [communities/status, clusters/status]
  verbs: [patch]
- apiGroups: [selvedge.io]
  resources: [fabrics/status]
  verbs: [patch]
- apiGroups: [dns.fabedge.io]
  resources: [globalservices/status]
  verbs: [patch]
# An Event is stored in the namespace of its object, which can be any namespace.
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: selvedge-cloud
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: selvedge-cloud
subjects:
- kind: ServiceAccount
  name: cloud
  namespace: selvedge
