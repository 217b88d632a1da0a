# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: communities.fabedge.io
spec:
  group: fabedge.io
  scope: Cluster
  names:
    kind: Community
    listKind: CommunityList
    plural: communities
    singular: community
    shortNames: [comm]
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
    - name: Members
      type: string
      jsonPath: .spec.members
      description: The nodes whose pods can communicate with each other
    - name: Split-By
      type: string
      jsonPath: .spec.splitBy
      description: The label whose values divide the selected edges into separate Communities
    - name: Selector
      type: string
      priority: 1
      jsonPath: .spec.nodeSelector
      description: The labels of the edges that are members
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
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether this generation is in effect
    - name: Healthy
      type: string
      jsonPath: .status.healthy
      description: Whether the tunnels between all members are healthy
    - name: Up
      type: integer
      jsonPath: .status.tunnels.healthy
      description: The number of healthy tunnels between members
    - name: Planned
      type: integer
      jsonPath: .status.tunnels.planned
      description: The desired number of tunnels between members
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: A group of nodes whose pods can communicate with each other.
        properties:
          apiVersion: { type: string }
          kind: { type: string }
          metadata: { type: object }
          spec:
            type: object
            x-kubernetes-validations:
            - rule: "!has(self.splitBy) || !has(self.members) || size(self.members) == 0"
              message: a Community with splitBy cannot list members; list them in another Community
            properties:
              nodeSelector:
                type: object
                description: Selects the edges that are members. An empty selector selects all edges.
                x-kubernetes-map-type: atomic
                properties:
                  matchLabels:
                    type: object
                    additionalProperties: { type: string, maxLength: 63 }
                  matchExpressions:
                    type: array
                    maxItems: 64
                    items:
                      type: object
                      required: [key, operator]
                      x-kubernetes-validations:
                      - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                        message: use In or NotIn with values, and Exists or DoesNotExist without values
                      properties:
                        key: { type: string, maxLength: 317 }
                        operator: { type: string, enum: [In, NotIn, Exists, DoesNotExist] }
                        values: { type: array, items: { type: string, maxLength: 63 } }
              splitBy:
                type: string
                minLength: 1
                maxLength: 317
                description: >-
                  The key of a label. The selected edges with the same value form a Community of their own,
                  and edges without the label are no members. Without nodeSelector, all edges are selected.
              keepConnected:
                type: boolean
                description: >-
                  Keeps the tunnels between all members established. By default, the members of a Community
                  with more than five members connect when their pods need it.
              members:
                type: array
                maxItems: 5000
                description: >-
                  The members, each as CLUSTER.NODE, or as CLUSTER.connector for all connectors.
                  On the host of a cluster set, a member may be an edge of another cluster. In such a Community,
                  CLUSTER.connector means all cloud pods of the cluster.
                items:
                  type: string
                  maxLength: 317
                  x-kubernetes-validations:
                  - rule: self.indexOf('.') > 0 && self.indexOf('.') < size(self) - 1
                    message: write each member as CLUSTER.NODE, for example beijing.edge1
                    reason: FieldValueInvalid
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
              tunnels:
                type: object
                properties:
                  planned: { type: integer, format: int32, minimum: 0 }
                  healthy: { type: integer, format: int32, minimum: 0 }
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
