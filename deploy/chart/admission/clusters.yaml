# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# RBAC cannot limit a patch to one field. This policy prevents the cloud node from changing anything
# in a Cluster except spec.token, in particular the limits of a member.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: selvedge-cluster-tokens }
spec:
  matchConstraints:
    resourceRules:
    - { apiGroups: [fabedge.io], apiVersions: ["*"], operations: [UPDATE], resources: [clusters] }
  matchConditions:
  - { name: cloud, expression: "request.userInfo.username == 'system:serviceaccount:selvedge:cloud'" }
  variables:
  - { name: now, expression: "dyn(object).?spec.orValue({})" }
  - { name: before, expression: "dyn(oldObject).?spec.orValue({})" }
  validations:
  - expression: >-
      variables.now.all(k, k == 'token' || (k in variables.before && variables.before[k] == variables.now[k]))
      && variables.before.all(k, k == 'token' || k in variables.now)
    message: Selvedge may change only spec.token of a Cluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: selvedge-cluster-tokens }
spec: { policyName: selvedge-cluster-tokens, validationActions: [Deny] }
