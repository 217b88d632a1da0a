# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Refuses at 'kubectl apply' two objects that would give out the same addresses. Each is held against all
# of one kind, so a policy stands here for each kind to hold against. What the API server cannot see (two
# nodes, objects made in the same moment) is refused later, in their conditions.
apiVersion: v1
kind: List
items:
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: { name: selvedge-beside-fabric }
  spec:
    # Nothing rests on it, and it must never keep a cluster from changing.
    failurePolicy: Ignore
    paramKind: { apiVersion: selvedge.io/v1alpha1, kind: Fabric }
    matchConstraints:
      resourceRules:
      - &fabrics { apiGroups: [selvedge.io], apiVersions: [v1alpha1], resources: [fabrics], operations: [CREATE, UPDATE] }
      - &clusters { apiGroups: [fabedge.io], apiVersions: [v1alpha1], resources: [clusters], operations: [CREATE, UPDATE] }
      - { apiGroups: [networking.k8s.io], apiVersions: [v1], resources: [servicecidrs], operations: [CREATE, UPDATE] }
      - { apiGroups: [crd.projectcalico.org], apiVersions: [v1], resources: [ippools], operations: [CREATE, UPDATE] }
    variables:
    - &objects
      name: objects
      expression: >-
        [dyn(object), dyn(params)] + (oldObject == null ? [] : [dyn(oldObject)])
    - &kinds
      name: kinds
      expression: variables.objects.map(it, it.?kind.orValue('ServiceCIDR'))
    # FabEdge lists the own cluster too. Pools lie in a Fabric's clusterCIDRs, as ServiceCIDRs do in its serviceCIDRs.
    - &ranges
      name: ranges
      expression: >-
        variables.objects.map(it, (
          object.metadata.name == params.metadata.name && variables.kinds.all(kind, kind in ['Fabric', 'Cluster']) ? [] :
          it.?spec.?clusterCIDRs.hasValue() ?
            ('IPPool' in variables.kinds ? it.spec.?podPools.orValue([]).map(pool, pool.cidr) : it.spec.clusterCIDRs)
            + ('ServiceCIDR' in variables.kinds ? [] : it.spec.serviceCIDRs)
            + [it.spec.?fabricCIDR.orValue('')] :
          it.?spec.?disabled.orValue(false) ? [] :
          it.?spec.?cidrs.orValue([it.?spec.?cidr.orValue('')])
        ).map(each, string(each)).filter(each, isCIDR(each)))
    # What overlapped before keeps nobody from changing the rest.
    - &overlaps
      name: overlaps
      expression: >-
        variables.ranges[0].filter(own, oldObject == null || !(own in variables.ranges[2])).map(own, variables.ranges[1]
          .filter(other, cidr(own).containsCIDR(cidr(other)) || cidr(other).containsCIDR(cidr(own)))
          .map(other, own + ' overlaps ' + other)).filter(found, size(found) > 0)
    validations:
    - expression: request.kind.kind != 'Fabric' || oldObject != null || object.metadata.name == params.metadata.name
      messageExpression: "'a cluster has one Fabric, and that is ' + params.metadata.name + '; change that one'"
    - &apart
      expression: size(variables.overlaps) == 0
      messageExpression: >-
        variables.overlaps[0][0] + ' of ' + variables.kinds[1] + ' ' + params.metadata.name
        + '; give them ranges of their own'
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: { name: selvedge-beside-clusters }
  spec:
    failurePolicy: Ignore
    paramKind: { apiVersion: fabedge.io/v1alpha1, kind: Cluster }
    matchConstraints: { resourceRules: [*fabrics, *clusters] }
    variables: [*objects, *kinds, *ranges, *overlaps]
    validations: [*apart]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: { name: selvedge-beside-services }
  spec:
    failurePolicy: Ignore
    paramKind: { apiVersion: networking.k8s.io/v1, kind: ServiceCIDR }
    matchConstraints: { resourceRules: [*fabrics] }
    variables: [*objects, *kinds, *ranges, *overlaps]
    validations: [*apart]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: { name: selvedge-beside-pools }
  spec:
    failurePolicy: Ignore # also where there is no Calico
    paramKind: { apiVersion: crd.projectcalico.org/v1, kind: IPPool }
    matchConstraints: { resourceRules: [*fabrics] }
    variables: [*objects, *kinds, *ranges, *overlaps]
    validations: [*apart]
# Not spec.podCIDRs: Kubernetes writes these, and a Node that is refused them could not run.
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata: { name: selvedge-subnets }
  spec:
    failurePolicy: Ignore
    paramKind: { apiVersion: selvedge.io/v1alpha1, kind: Fabric }
    matchConstraints:
      resourceRules: [{ apiGroups: [""], apiVersions: [v1], resources: [nodes], operations: [CREATE, UPDATE] }]
    matchConditions:
    - name: changed
      expression: >-
        object.metadata.?annotations[?'fabedge.io/subnets'].hasValue() && (oldObject == null ||
        oldObject.metadata.?annotations[?'fabedge.io/subnets'] != object.metadata.?annotations[?'fabedge.io/subnets'])
    variables:
    - name: outside
      expression: >-
        object.metadata.annotations['fabedge.io/subnets'].split(',').map(each, each.trim()).filter(each,
          each != '' && !(isCIDR(each) && params.spec.clusterCIDRs.exists(all, cidr(all).containsCIDR(cidr(each)))))
    validations:
    - expression: size(variables.outside) == 0
      messageExpression: >-
        'fabedge.io/subnets: ' + variables.outside[0] + ' is no prefix inside the clusterCIDRs of Fabric '
        + params.metadata.name + '; choose one inside them, or add to these'
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: { name: selvedge-beside-fabric }
  spec:
    policyName: selvedge-beside-fabric
    validationActions: [Deny]
    paramRef: &all { selector: {}, parameterNotFoundAction: Allow }
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: { name: selvedge-beside-clusters }
  spec:
    policyName: selvedge-beside-clusters
    validationActions: [Deny]
    paramRef: *all
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: { name: selvedge-beside-services }
  spec:
    policyName: selvedge-beside-services
    validationActions: [Deny]
    paramRef: *all
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: { name: selvedge-subnets }
  spec:
    policyName: selvedge-subnets
    validationActions: [Deny]
    paramRef: *all
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata: { name: selvedge-beside-pools }
  spec:
    policyName: selvedge-beside-pools
    validationActions: [Deny]
    paramRef: *all
