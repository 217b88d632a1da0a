# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.fabedge.io
spec:
  group: fabedge.io
  scope: Cluster
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
    shortNames: [fcl]
    categories: [selvedge]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    selectableFields:
    - jsonPath: .status.ready
    additionalPrinterColumns:
    - name: CIDRs
      type: string
      jsonPath: .spec.cidrs
      description: The pod and Service CIDRs of the cluster
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the whole spec is valid and in effect
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].reason
      description: The reason for the status of the Accepted condition
    - name: Ready
      type: string
      jsonPath: .status.ready
      description: False for another cluster, because tunnels to other clusters are not supported yet
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: >-
          Another Kubernetes cluster. Selvedge only reserves its CIDRs. Edge clusters are not supported yet, so the
          cluster gets no tunnels, and its nodes cannot be members of Communities.
        x-kubernetes-validations:
        - rule: "!self.metadata.name.contains('.') && size(self.metadata.name) <= 63"
          message: the name of a Cluster must have no dots and at most 63 characters, so that CLUSTER.NODE is unambiguous
        properties:
          apiVersion: { type: string }
          kind: { type: string }
          metadata: { type: object }
          spec:
            type: object
            properties:
              token:
                type: string
                maxLength: 16384
                description: Ignored. Selvedge neither generates nor accepts a token, because edge clusters are not supported yet.
              cidrs:
                type: array
                maxItems: 1000
                description: The pod and Service CIDRs of the cluster, which this fabric must not use.
                items:
                  type: string
                  maxLength: 43
                  x-kubernetes-validations:
                  - rule: isCIDR(self)
                    message: must be a CIDR, such as 10.244.0.0/16
                    reason: FieldValueInvalid
              endpoints:
                type: array
                maxItems: 5000
                description: Ignored. In FabEdge, the connectors of the cluster and the edges that it exposes to other clusters.
                items:
                  type: object
                  properties:
                    id: { type: string }
                    name: { type: string }
                    type: { type: string, enum: [Connector, EdgeNode] }
                    port: { type: integer, format: int32, minimum: 0, maximum: 65535 }
                    publicAddresses: { type: array, items: { type: string } }
                    subnets: { type: array, items: { type: string } }
                    nodeSubnets: { type: array, items: { type: string } }
          status:
            type: object
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The generation of the spec that this status describes.
              ready:
                type: string
                enum: ["True", "False", "Unknown"]
                description: The status of the Ready condition, for use in field selectors.
              conditions:
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [type, status, lastTransitionTime, reason, message]
                  properties:
                    type: { type: string, maxLength: 316 }
                    status: { type: string, enum: ["True", "False", "Unknown"] }
                    observedGeneration: { type: integer, format: int64, minimum: 0 }
                    lastTransitionTime: { type: string, format: date-time }
                    reason: { type: string, minLength: 1, maxLength: 1024 }
                    message: { type: string, maxLength: 32768 }
