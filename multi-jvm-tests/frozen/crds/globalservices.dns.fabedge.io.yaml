# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: globalservices.dns.fabedge.io
spec:
  group: dns.fabedge.io
  scope: Namespaced
  names:
    kind: GlobalService
    listKind: GlobalServiceList
    plural: globalservices
    singular: globalservice
    shortNames: [gsvc]
    categories: [selvedge]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    selectableFields:
    - jsonPath: .spec.type
    additionalPrinterColumns:
    - name: Type
      type: string
      jsonPath: .spec.type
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
      jsonPath: .status.conditions[?(@.type=="Healthy")].status
      description: Whether a reachable cluster has a working endpoint
    - name: Conflict
      type: string
      jsonPath: .status.conditions[?(@.type=="Conflict")].status
      description: Whether the exporting clusters differ in type or ports
    - name: Stale
      type: date
      jsonPath: .status.staleSince
      description: The age of the oldest data from an unreachable cluster
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: >-
          A service of one or more clusters. Selvedge creates this object from the Services that have the label
          fabedge.io/global-service, and reverts changes to it. An object that Selvedge did not create has no effect.
        properties:
          apiVersion: { type: string }
          kind: { type: string }
          metadata: { type: object }
          spec:
            type: object
            properties:
              type:
                type: string
                enum: [ClusterIP, Headless]
                description: ClusterIP if the endpoints are Services, or Headless if they are the pods of headless Services.
              ports:
                type: array
                maxItems: 1000
                items:
                  type: object
                  properties:
                    name: { type: string }
                    protocol: { type: string, enum: [TCP, UDP, SCTP], default: TCP }
                    appProtocol: { type: string }
                    port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
              endpoints:
                type: array
                maxItems: 5000
                items:
                  type: object
                  required: [addresses]
                  properties:
                    addresses:
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 45
                        x-kubernetes-validations:
                        - rule: isIP(self)
                          message: must be an IP address, such as 10.96.0.10 or 2001:db8::10
                          reason: FieldValueInvalid
                    hostname: { type: string }
                    cluster: { type: string }
                    zone: { type: string }
                    region: { type: string }
                    targetRef:
                      type: object
                      x-kubernetes-map-type: atomic
                      properties:
                        apiVersion: { type: string }
                        kind: { type: string }
                        namespace: { type: string }
                        name: { type: string }
                        uid: { type: string }
                        resourceVersion: { type: string }
                        fieldPath: { type: string }
          status:
            type: object
            default: { observedGeneration: -1 } # makes Helm and Flux wait for the first status
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The generation of the spec that this status describes.
              staleSince:
                type: string
                format: date-time
                description: The earliest staleSince of all clusters. It is absent while all data is current.
              clusters:
                type: array
                description: The clusters that export the service.
                items:
                  type: object
                  required: [name]
                  properties:
                    name: { type: string }
                    path: { type: string, description: "The path to the cluster: Local, Direct, Relayed or Down." }
                    endpoints: { type: integer, description: The number of working endpoints that the cluster last reported. }
                    staleSince: { type: string, format: date-time, description: The time at which contact with the cluster was lost. }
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
