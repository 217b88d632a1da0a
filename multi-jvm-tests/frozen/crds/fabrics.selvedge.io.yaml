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
    - jsonPath: .status.healthy
    additionalPrinterColumns:
    - name: Clusters
      type: string
      jsonPath: .spec.clusterCIDRs
      description: The pod CIDRs
    - name: Services
      type: string
      jsonPath: .spec.serviceCIDRs
      description: The Service CIDRs
    - name: Accepted
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].status
      description: Whether the whole spec is valid and in effect
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Accepted")].reason
      description: The reason for the status of the Accepted condition
    - name: Unconfirmed
      type: string
      jsonPath: .status.conditions[?(@.type=="ConfirmationRequired")].status
      description: Whether a deletion or change of objects is blocked until a user confirms it
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      description: Whether this generation is in effect
    - name: Healthy
      type: string
      jsonPath: .status.healthy
      description: Whether all reachable nodes have joined and are healthy
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        description: The address ranges and connectors of this cluster's fabric. A cluster has one Fabric, which has the name of the cluster.
        x-kubernetes-validations:
        - rule: "!self.metadata.name.contains('.') && size(self.metadata.name) <= 63"
          message: the name of a Fabric must have no dots and at most 63 characters, so that CLUSTER.NODE is unambiguous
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
              message: clusterCIDRs and serviceCIDRs overlap; use ranges that do not overlap
            - rule: >-
                !has(self.fabricCIDR) || !isCIDR(self.fabricCIDR) ||
                (self.clusterCIDRs + self.serviceCIDRs).filter(c, isCIDR(c)).all(c,
                !cidr(c).containsCIDR(self.fabricCIDR) && !cidr(self.fabricCIDR).containsCIDR(c))
              message: fabricCIDR overlaps a cluster CIDR or service CIDR; use ranges that do not overlap
              fieldPath: .fabricCIDR
            - rule: >-
                !has(self.podPools) || self.podPools.all(p, !isCIDR(p.cidr) ||
                self.clusterCIDRs.exists(c, isCIDR(c) && cidr(c).containsCIDR(p.cidr)))
              message: a pod pool is outside the cluster CIDRs of the Fabric; choose a range within a cluster CIDR, or extend spec.clusterCIDRs
              fieldPath: .podPools
            - rule: "!has(oldSelf.cloudCNI) || (has(self.cloudCNI) && self.cloudCNI == oldSelf.cloudCNI)"
              message: cloudCNI cannot be changed once set, because running pods have addresses from that CNI
              fieldPath: .cloudCNI
            properties:
              clusterCIDRs:
                type: array
                minItems: 1
                maxItems: 32
                description: The CIDRs that contain the pod addresses of all nodes.
                items: &cidr
                  type: string
                  maxLength: 43
                  x-kubernetes-validations:
                  - rule: isCIDR(self) && cidr(self) == cidr(self).masked()
                    message: must be a CIDR with no host bits set, such as 10.244.0.0/16
                    reason: FieldValueInvalid
              serviceCIDRs:
                type: array
                maxItems: 32
                description: The Service CIDRs of the cluster.
                items: *cidr
              fabricCIDR:
                type: string
                maxLength: 43
                description: The CIDR for the fabric addresses of nodes. Selected automatically if not set.
                x-kubernetes-validations:
                - rule: >-
                    isCIDR(self) && cidr(self) == cidr(self).masked()
                    && cidr(self).prefixLength() <= (cidr(self).ip().family() == 4 ? 24 : 120)
                  message: use an otherwise unused CIDR with at least 256 addresses, such as 100.71.0.0/16 or fd71:5e1::/64
                  reason: FieldValueInvalid
              podPools:
                type: array
                maxItems: 16
                description: The pools for the pod CIDRs of edges whose Node specifies none.
                items:
                  type: object
                  required: [cidr, maskSize]
                  x-kubernetes-validations:
                  - rule: >-
                      !isCIDR(self.cidr) || (self.maskSize > cidr(self.cidr).prefixLength()
                      && self.maskSize <= (cidr(self.cidr).ip().family() == 4 ? 32 : 128))
                    message: set it to the prefix length of each node's pod CIDR, which must be longer than that of the pool
                    fieldPath: .maskSize
                  properties:
                    cidr: *cidr
                    maskSize: { type: integer, format: int32, minimum: 1, maximum: 128 }
              connectorPort:
                type: integer
                format: int32
                minimum: 1
                maximum: 65535
                description: The public UDP port that is forwarded to port 4500 of each connector. If not set, ports 500 and 4500 are used.
              connectorTCPPort:
                type: integer
                format: int32
                minimum: 1
                maximum: 65535
                description: The TCP port, such as 443, on which connectors accept tunnels from nodes whose UDP traffic is blocked. If not set, tunnels over TCP are disabled.
              joinOnTCPPort:
                type: boolean
                description: Whether hosts and clusters can also join on connectorTCPPort, so that a site needs no other outbound port.
              connectorWorkers:
                type: boolean
                description: Whether each connector distributes its tunnels over eight additional IKE daemons, on UDP ports 4511 to 4518. Enable this for more than a few hundred edges.
              requirePostQuantum:
                type: boolean
                description: Whether tunnels must use the hybrid key exchange with ML-KEM. A node whose IKE daemon lacks the algorithm then gets no tunnels. By default, a tunnel uses ML-KEM if both ends have it.
              networkPolicy:
                type: object
                description: The enforcement of NetworkPolicy and ClusterNetworkPolicy objects.
                properties:
                  enabled:
                    type: boolean
                    description: Whether nodes enforce the policies on the pods that Selvedge attaches. The default is true.
              zone:
                type: string
                maxLength: 63
                pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$"
                description: The zone of this cluster. Global services prefer endpoints in the same zone, and then in the same region.
              region:
                type: string
                maxLength: 63
                pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$"
                description: The region of this cluster. Global services prefer endpoints in the same zone, and then in the same region.
              cloudCNI:
                type: string
                enum: [flannel, calico]
                description: The CNI on cloud nodes. If not set, Selvedge is the CNI.
              nodeCIDRs:
                type: object
                required: [cloud]
                description: The host networks. Edge pods can reach cloud nodes, and cloud pods can reach edges, at an InternalIP in these CIDRs.
                properties:
                  cloud: { type: array, minItems: 1, maxItems: 32, items: *cidr }
                  edges: { type: array, maxItems: 32, items: *cidr }
              remoteCIDRs:
                type: array
                minItems: 1
                maxItems: 32
                description: The ranges in which the other clusters of a cluster set may have pods. If not set, the private ranges.
                items: *cidr
              revokeAfterOffline:
                type: string
                pattern: '^[1-9][0-9]{0,3}[hd]$'
                description: The time after which an offline edge is revoked permanently, in hours or days, such as 30d. If not set, no edge is revoked automatically.
              translationPool:
                type: array
                minItems: 1
                maxItems: 32
                description: The ranges from which a host assigns prefixes to the clusters that have spec.translateCIDRs. An IP family without a range uses 10.192.0.0/10 or fd5e:1fed::/32.
                items: *cidr
              dns:
                type: object
                description: The settings of the DNS server on each node. Changes apply without a restart.
                properties:
                  stubDomains:
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: array
                      minItems: 1
                      maxItems: 4
                      items: &dnsServer { type: string, maxLength: 53, pattern: '^[\[\]0-9a-fA-F.:]+$' }
                    description: The DNS servers for each domain and its subdomains, as IP addresses with an optional port.
                  upstreamServers:
                    type: array
                    maxItems: 4
                    items: *dnsServer
                    description: The DNS servers for all other external names. If empty, each node uses the servers in its host's resolv.conf.
                  redirectKubeDNS:
                    type: boolean
                    description: Whether edges answer the queries that their pods send to the ClusterIP of the kube-dns Service. If not set, they do.
              workloads:
                type: object
                required: [image]
                description: If set, the operator runs Selvedge as a pod on each node. If not set, the operator leaves existing pods unchanged.
                properties:
                  image: { type: string, maxLength: 512, pattern: '^\S+$' }
                  strongswanImage:
                    type: string
                    maxLength: 512
                    pattern: '^\S+$'
                    description: The strongSwan image. Defaults to selvedge-strongswan in the same registry as the selvedge-edge image. Required if that image has a digest.
                  imagePullSecrets: { type: array, maxItems: 8, items: { type: string, maxLength: 253 } }
                  cniConfDir: { type: string, maxLength: 256, pattern: '^/\S+$', description: The hosts' directory of CNI configurations. Defaults to /etc/cni/net.d. }
                  cniBinDir: { type: string, maxLength: 256, pattern: '^/\S+$', description: The hosts' directory of CNI plugins. Defaults to /opt/cni/bin. }
                  arguments:
                    type: object
                    maxProperties: 40
                    additionalProperties: { type: string, maxLength: 64 }
                    description: Agent arguments for all edges. The Node annotation argument.fabedge.io/NAME sets an argument for one edge.
                  nodeSettings:
                    type: array
                    maxItems: 64
                    description: Settings of the node agents. Later entries override earlier ones.
                    items:
                      type: object
                      required: [settings]
                      properties:
                        nodeSelector:
                          type: object
                          additionalProperties: { type: string, maxLength: 63 }
                          description: The labels of the nodes. An empty value matches any value. Without labels, the entry applies to all nodes.
                        settings: { type: object, x-kubernetes-preserve-unknown-fields: true }
                  resources:
                    type: object
                    properties:
                      edge: &resources
                        type: object
                        properties:
                          requests: &quantities { type: object, additionalProperties: { x-kubernetes-int-or-string: true } }
                          limits: *quantities
                      cloudAgent: *resources
                      connector: *resources
                  rollout:
                    type: object
                    description: Controls how the operator replaces outdated pods.
                    properties:
                      maxUnavailable:
                        x-kubernetes-int-or-string: true
                        minimum: 1
                        maximum: 1000
                        pattern: '^([1-9][0-9]?|100)%$'
                        description: The number or percentage of nodes that are updated at once. Defaults to 10%, and is at least one node.
                      maxFailed:
                        x-kubernetes-int-or-string: true
                        minimum: 0
                        maximum: 1000
                        pattern: '^([1-9]?[0-9]|100)%$'
                        description: The number or percentage of nodes that may fail before the rollout stops. Defaults to 0.
                      canary:
                        type: object
                        maxProperties: 16
                        additionalProperties: { type: string, maxLength: 63 }
                        description: The labels of the nodes that are updated first. Without labels, one node is.
                      canarySeconds: { type: integer, minimum: 0, maximum: 604800, description: The time for which the canaries must stay healthy. Defaults to 30. }
                  metrics:
                    type: boolean
                    description: Whether the agents serve their metrics to pods in the cloud, at the address in the Node annotation selvedge.io/metrics-address.
                  authorityHash:
                    type: string
                    description: The hash of the authority's pod template. The chart sets it, so that the Fabric is not Ready until a changed authority runs.
                  edges:
                    type: string
                    enum: [DaemonSet, Pods]
                    default: DaemonSet
                    description: The way edge agents are deployed. Pods creates standalone pods, which join by invitation and then need no Kubernetes API access.
              connectors:
                type: array
                minItems: 1
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [node]
                description: The cloud nodes that terminate the edges' tunnels and relay traffic, with their public addresses.
                items:
                  type: object
                  required: [node]
                  properties:
                    node: { type: string, minLength: 1, maxLength: 253 }
                    drain: { type: boolean, description: Moves the edges to other connectors without breaking connections. }
                    publicAddresses:
                      description: The addresses at which other nodes and clusters reach the connector. The only node of a member cluster needs none.
                      type: array
                      minItems: 1
                      maxItems: 16
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                        - rule: isIP(self) || !self.contains(':') || self.matches('^([^:]+|[[].+]):[0-9]{1,5}$')
                          message: must be an IP address or host name with an optional port, such as 203.0.113.2:4501 or [2001:db8::2]:4501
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
