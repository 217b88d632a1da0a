# A minimal substitute for Calico's CRDs, with only the fields that describe pod addresses.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ippools.crd.projectcalico.org }
spec:
  group: crd.projectcalico.org
  scope: Cluster
  names: { kind: IPPool, plural: ippools }
  versions:
  - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ipamblocks.crd.projectcalico.org }
spec:
  group: crd.projectcalico.org
  scope: Cluster
  names: { kind: IPAMBlock, plural: ipamblocks }
  versions:
  - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
