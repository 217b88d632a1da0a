# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# A kubelet can annotate its own Node, and edges may be physically accessible to attackers. This
# policy prevents kubelets, and KubeEdge's CloudCore on their behalf, from changing the fabedge.io
# annotations, the pod CIDRs and the address that Prometheus scrapes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-kubelets }
spec:
  matchConstraints:
    resourceRules:
    - { apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [nodes, nodes/status] }
  matchConditions:
  - name: node
    expression: "'system:nodes' in request.userInfo.groups || request.userInfo.username.matches('^system:serviceaccount:[^:]+:cloudcore$')"
  variables:
  - { name: protected, expression: "'fabedge[.]io/|^selvedge[.]io/metrics-address$'" }
  - { name: now, expression: "object.metadata.?annotations.orValue({})" }
  - { name: before, expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})" }
  validations:
  - expression: >-
      variables.now.all(k, !k.matches(variables.protected) || (k in variables.before && variables.before[k] == variables.now[k]))
      && variables.before.all(k, !k.matches(variables.protected) || k in variables.now)
    message: kubelets must not change fabedge.io annotations; set them with kubectl. The same applies to selvedge.io/metrics-address
  - expression: "object.?spec.?podCIDRs.orValue([]) == (oldObject == null ? [] : oldObject.?spec.?podCIDRs.orValue([]))"
    message: a node must not choose its pod CIDRs; let Kubernetes or Selvedge assign them
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-kubelets }
spec: { policyName: selvedge-kubelets, validationActions: [Deny] }
---
# Labels request a node's role, and Communities select edges by them. This policy prevents a node from
# registering with a privileged role and from changing the protected labels later, also through
# KubeEdge's CloudCore, to which NodeRestriction does not apply.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-node-labels }
spec:
  matchConstraints:
    resourceRules:
    - { apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [nodes, nodes/status] }
  matchConditions:
  - name: node
    expression: "'system:nodes' in request.userInfo.groups || request.userInfo.username.matches('^system:serviceaccount:[^:]+:cloudcore$')"
  variables:
  - { name: privileged, expression: "'^node-role[.]kubernetes[.]io/(connector|cloud-agent|selvedge-.*)$'" }
  - name: protected
    expression: >-
      variables.privileged + (oldObject == null ? '' :
      '|^node-role[.]kubernetes[.]io/edge$|^(selvedge[.]io|(.+[.])?node-restriction[.]kubernetes[.]io)/')
  - { name: now, expression: "object.metadata.?labels.orValue({})" }
  - { name: before, expression: "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})" }
  validations:
  - expression: >-
      variables.now.all(k, !k.matches(variables.protected) || (k in variables.before && variables.before[k] == variables.now[k]))
      && variables.before.all(k, !k.matches(variables.protected) || k in variables.now)
    message: a node must not change its labels for roles, or with the prefix selvedge.io or node-restriction.kubernetes.io; set them with kubectl
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-node-labels }
spec: { policyName: selvedge-node-labels, validationActions: [Deny] }
---
# A kubelet can create a mirror pod with any name and labels. This policy prevents such a pod from
# taking the name of another node's agent pod or of a Helm hook.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-mirror-pods }
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: selvedge } }
    resourceRules:
    - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  validations:
  - expression: "!('kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))"
    message: the namespace selvedge accepts no mirror pods; move the static pod to another namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-mirror-pods }
spec: { policyName: selvedge-mirror-pods, validationActions: [Deny] }
---
# Network policies select pods by their namespace and labels. This policy prevents a node from
# choosing them for a mirror pod, and from changing the labels later, which NodeRestriction prevents
# only for kubelets. Network policies do not select the pods on the host network.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-pod-labels }
spec:
  matchConstraints:
    resourceRules:
    - { apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, pods/status] }
  matchConditions:
  - name: node
    expression: "'system:nodes' in request.userInfo.groups || request.userInfo.username.matches('^system:serviceaccount:[^:]+:cloudcore$')"
  validations:
  - expression: >-
      oldObject != null || object.spec.?hostNetwork.orValue(false)
      || namespaceObject.metadata.?labels[?'selvedge.io/static-pods'].orValue('') == 'true'
    message: a static pod could impersonate any pod of its namespace; to allow it, label the namespace selvedge.io/static-pods=true
  - expression: "oldObject == null || object.metadata.?labels.orValue({}) == oldObject.metadata.?labels.orValue({})"
    message: a node must not change the labels of its pods; set them with kubectl
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-pod-labels }
spec: { policyName: selvedge-pod-labels, validationActions: [Deny] }
---
# RBAC cannot limit a patch to some fields or Nodes. This policy lets the cloud node set the
# InternalIPs of an edge and remove the taint with which its kubelet waits for them. The status
# subresource also accepts metadata, so the labels that mark an edge are protected there too.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-node-writes }
spec:
  matchConstraints:
    resourceRules:
    - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [nodes, nodes/status] }
  matchConditions:
  - { name: cloud, expression: "request.userInfo.username == 'system:serviceaccount:selvedge:cloud'" }
  variables:
  - { name: edge, expression: "'node-role.kubernetes.io/edge' in oldObject.metadata.?labels.orValue({})" }
  - { name: isStatus, expression: "request.?subResource.orValue('') == 'status'" }
  - { name: specs, expression: "[dyn(object.spec), dyn(oldObject.spec)]" }
  - { name: now, expression: "object.status.?addresses.orValue([])" }
  - { name: before, expression: "oldObject.status.?addresses.orValue([])" }
  validations:
  - expression: >-
      (['labels', 'ownerReferences', 'finalizers'] + (variables.isStatus ? [] : ['annotations'])).all(field,
      dyn(object.metadata)[?field] == dyn(oldObject.metadata)[?field])
    message: Selvedge must not change this metadata of a Node
  - expression: >-
      variables.isStatus || (variables.edge
      && variables.specs.all(spec, spec.all(field, field == 'taints' || variables.specs[0][?field] == variables.specs[1][?field]))
      && object.spec.?taints.orValue([])
      == oldObject.spec.?taints.orValue([]).filter(taint, taint.key != 'node.cloudprovider.kubernetes.io/uninitialized'))
    message: Selvedge may only remove the taint node.cloudprovider.kubernetes.io/uninitialized from an edge
  - expression: >-
      variables.now == variables.before || (variables.edge
      && variables.now.filter(each, each.type != 'InternalIP') == variables.before.filter(each, each.type != 'InternalIP'))
    message: Selvedge may change no addresses other than the InternalIPs of an edge
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-node-writes }
spec: { policyName: selvedge-node-writes, validationActions: [Deny] }
