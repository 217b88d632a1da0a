# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: fabrics.selvedge.io
spec:
  group: selvedge.io
  scope: Cluster
  names:
    kind: Fabric
    listKind: FabricList
    plural: fabrics
    singular: fabric
    shortNames: [fab]
    categories: [selvedge]
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    selectableFields:
    - jsonPath: .spec.fabricCIDR
    - jsonPath: .status.ready
    additionalPrinterColumns:
    - name: Clusters
      type: string
      jsonPath: .spec.clusterCIDRs
      description: Where pods are
    - name: Services
      type: string
      jsonPath: .spec.serviceCIDRs
      description: Where services are
    - name: Ready
      type: string
      jsonPath: .status.ready
      description: Whether packets pass wherever they should
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        description: The prefixes and connectors of this cluster's fabric. There is one, named as the cluster is.
        x-kubernetes-validations:
        - rule: "!self.metadata.name.contains('.') && size(self.metadata.name) <= 63"
          message: a fabric is named as its cluster, without dots and in at most 63 characters, so that CLUSTER.NODE has one reading
        properties:
          apiVersion: { type: string }
          kind: { type: string }
          metadata: { type: object }
          spec:
            type: object
            required: [clusterCIDRs, serviceCIDRs, connectors]
            x-kubernetes-validations:
            - rule: >-
                self.clusterCIDRs.filter(c, isCIDR(c)).all(c, self.serviceCIDRs.filter(s, isCIDR(s)).all(s,
                !cidr(c).containsCIDR(s) && !cidr(s).containsCIDR(c)))
              message: clusterCIDRs and serviceCIDRs overlap; give them ranges of their own
            - rule: >-
                !has(self.fabricCIDR) || !isCIDR(self.fabricCIDR) ||
                (self.clusterCIDRs + self.serviceCIDRs).filter(c, isCIDR(c)).all(c,
                !cidr(c).containsCIDR(self.fabricCIDR) && !cidr(self.fabricCIDR).containsCIDR(c))
              message: fabricCIDR overlaps the addresses of pods or services; give it a range of its own
              fieldPath: .fabricCIDR
            - rule: >-
                !has(self.podPools) || self.podPools.all(p, !isCIDR(p.cidr) ||
                self.clusterCIDRs.exists(c, isCIDR(c) && cidr(c).containsCIDR(p.cidr)))
              message: a pool lies outside every one of clusterCIDRs; choose one inside them, or add to these
              fieldPath: .podPools
            - rule: "!has(oldSelf.cloudCNI) || (has(self.cloudCNI) && self.cloudCNI == oldSelf.cloudCNI)"
              message: cloudCNI stays as it is, for running pods have their addresses from it
              fieldPath: .cloudCNI
            properties:
              clusterCIDRs:
                type: array
                minItems: 1
                maxItems: 32
                description: Where pods are, of all nodes.
                items: &cidr
                  type: string
                  maxLength: 43
                  x-kubernetes-validations:
                  - rule: isCIDR(self) && cidr(self) == cidr(self).masked()
                    message: write it as 10.244.0.0/16, with nothing after the prefix
                    reason: FieldValueInvalid
              serviceCIDRs:
                type: array
                maxItems: 32
                description: Where services are.
                items: *cidr
              fabricCIDR:
                type: string
                maxLength: 43
                description: Where the nodes' own addresses in the fabric lie; chosen for you where it is not set.
                x-kubernetes-validations:
                - rule: >-
                    isCIDR(self) && cidr(self) == cidr(self).masked()
                    && cidr(self).prefixLength() <= (cidr(self).ip().family() == 4 ? 24 : 120)
                  message: write a range of at least 256 addresses that nothing else uses, as 100.71.0.0/16 or fd71:5e1::/64
                  reason: FieldValueInvalid
              podPools:
                type: array
                maxItems: 16
                description: From which edges have their pod CIDRs that no Node names one for.
                items:
                  type: object
                  required: [cidr, maskSize]
                  x-kubernetes-validations:
                  - rule: >-
                      !isCIDR(self.cidr) || (self.maskSize > cidr(self.cidr).prefixLength()
                      && self.maskSize <= (cidr(self.cidr).ip().family() == 4 ? 32 : 128))
                    message: it is the prefix length of what one node gets, and so longer than that of the pool
                    fieldPath: .maskSize
                  properties:
                    cidr: *cidr
                    maskSize: { type: integer, format: int32, minimum: 1, maximum: 128 }
              connectorPort:
                type: integer
                format: int32
                minimum: 1
                maximum: 65535
                description: The UDP port of the connectors' public addresses that leads to their port 4500; without it, 500 and 4500.
              connectorTCPPort:
                type: integer
                format: int32
                minimum: 1
                maximum: 65535
                description: Where connectors take tunnels in TCP from nodes whose UDP does not pass, as 443; without it, nowhere.
              connectorWorkers:
                type: boolean
                description: Whether each connector shares its tunnels out among eight more IKE daemons, at UDP 4511 to 4518; for more than some hundred edges.
              cloudCNI:
                type: string
                enum: [flannel, calico]
                description: Who attaches the pods of the cloud's nodes; Selvedge where it is not set.
              nodeCIDRs:
                type: object
                required: [cloud]
                description: Nodes with an InternalIP in these are reached by it, from the pods of the other side.
                properties:
                  cloud: { type: array, minItems: 1, maxItems: 32, items: *cidr }
                  edges: { type: array, maxItems: 32, items: *cidr }
              workloads:
                type: object
                required: [image]
                description: Has the operator run Selvedge as a pod on each node. Without it, pods stay as they are.
                properties:
                  image: { type: string, maxLength: 512, pattern: '^\S+$' }
                  strongswanImage:
                    type: string
                    maxLength: 512
                    pattern: '^\S+$'
                    description: Without it, the image of that name beside selvedge-edge.
                  imagePullSecrets: { type: array, maxItems: 8, items: { type: string, maxLength: 253 } }
                  arguments:
                    type: object
                    maxProperties: 40
                    additionalProperties: { type: string, maxLength: 64 }
                    description: Of all edges, as the annotations argument.fabedge.io/NAME are of one.
                  resources:
                    type: object
                    properties:
                      edge: &resources
                        type: object
                        properties:
                          requests: &quantities { type: object, additionalProperties: { x-kubernetes-int-or-string: true } }
                          limits: *quantities
                      cloudAgent: *resources
                  edges:
                    type: string
                    enum: [DaemonSet, Pods]
                    default: DaemonSet
                    description: Pods are bare, join by invitations, and then need nothing of any API.
              connectors:
                type: array
                minItems: 1
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [node]
                description: Cloud nodes that end edges' tunnels and relay, and by what edges reach them.
                items:
                  type: object
                  required: [node, publicAddresses]
                  properties:
                    node: { type: string, minLength: 1, maxLength: 253 }
                    publicAddresses:
                      type: array
                      minItems: 1
                      maxItems: 16
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                        - rule: isIP(self) || !self.contains(':') || self.matches('^([^:]+|[[].+]):[0-9]{1,5}$')
                          message: write an address or a host name and perhaps a port, as 203.0.113.2:4501 or [2001:db8::2]:4501
                          reason: FieldValueInvalid
          status:
            type: object
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The generation of the spec that all below is about.
              ready:
                type: string
                enum: ["True", "False", "Unknown"]
                description: The status of the condition Ready, for field selectors.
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
