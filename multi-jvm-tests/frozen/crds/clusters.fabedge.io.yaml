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
    - jsonPath: .status.healthy
    additionalPrinterColumns:
    - name: CIDRs
      type: string
      jsonPath: .spec.cidrs
      priority: 1
      description: The limit for the pod CIDRs of the cluster
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the whole spec is valid and in effect
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].reason
      description: The reason for the status of the Accepted condition
    - name: Membership
      type: string
      jsonPath: .status.conditions[?(@.type=="Joined")].reason
      description: The reason for the status of the Joined condition
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether this generation is in effect
    - name: Healthy
      type: string
      jsonPath: .status.healthy
      description: Whether the cluster has joined and is connected
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: >-
          A Kubernetes cluster that may join this cluster's cluster set. Deleting the object removes the cluster
          from the set. The object has no effect in a cluster that is a member of another cluster's set.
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
                description: The single-use token with which the cluster joins. Selvedge writes this field.
              cidrs:
                type: array
                maxItems: 1000
                description: The CIDRs in which the pods of the cluster must be. Its Service CIDRs may be listed too, but are not routed. If not set, the cluster is limited to the pod CIDRs with which it joined.
                items:
                  type: string
                  maxLength: 43
                  x-kubernetes-validations:
                  - rule: isCIDR(self)
                    message: must be a CIDR, such as 10.244.0.0/16
                    reason: FieldValueInvalid
              exportNamespaces:
                type: array
                minItems: 1
                maxItems: 90
                description: The namespaces from which the cluster may export Services. If not set, all namespaces that do not start with kube-.
                items: { type: string, maxLength: 63, pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" }
              translateCIDRs:
                type: boolean
                description: Whether the cluster may join although its address ranges overlap those of other clusters. Its connectors then translate the overlapping pod CIDRs. A change takes effect at the next join.
              endpoints:
                type: array
                maxItems: 5000
                description: The connectors and edges that FabEdge recorded for the cluster. Selvedge does not read this field, because each cluster signs its own connectors and edges.
                items: &endpoint
                  type: object
                  properties:
                    id: { type: string }
                    name: { type: string }
                    type: { type: string, enum: [Connector, EdgeNode] }
                    port: { type: integer, format: int32, minimum: 0, maximum: 65535 }
                    publicAddresses: { type: array, items: { type: string } }
                    subnets: { type: array, items: { type: string } }
                    nodeSubnets: { type: array, items: { type: string } }
              endPoints:
                type: array
                maxItems: 5000
                description: The name of the field endpoints in early versions of FabEdge. Selvedge does not read this field.
                items: *endpoint
          status:
            type: object
            default: { observedGeneration: -1 } # makes Helm and Flux wait for the first status
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The generation of the spec that this status describes.
              healthy:
                type: string
                enum: ["True", "False", "Unknown"]
                description: The status of the Healthy condition, for use in field selectors.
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
