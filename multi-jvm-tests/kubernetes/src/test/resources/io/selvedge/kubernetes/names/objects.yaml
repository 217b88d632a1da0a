# The objects that both DNS servers serve. No endpoint refers to a pod, so no node overrides it.
{ apiVersion: v1, kind: Namespace, metadata: { name: vacant } }
---
{ apiVersion: v1, kind: Service, metadata: { name: till, labels: { fabedge.io/global-service: 'true' } }, spec: { clusterIP: 10.96.0.5, clusterIPs: [10.96.0.5, 'fd00:96::5'], ipFamilyPolicy: RequireDualStack, ports: [{ name: web, port: 80 }, { name: echo, port: 53, protocol: UDP }] } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: till-4, labels: { kubernetes.io/service-name: till } }
addressType: IPv4
ports: [{ name: web, port: 8080 }, { name: echo, port: 8053, protocol: UDP }]
endpoints:
  - { addresses: [10.244.1.50] }
---
{ apiVersion: v1, kind: Service, metadata: { name: plain, labels: { fabedge.io/global-service: 'true' } }, spec: { clusterIP: 10.96.0.6, ports: [{ port: 80 }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: 7up }, spec: { clusterIP: 10.96.0.7, ports: [{ port: 80 }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: db, labels: { fabedge.io/global-service: 'true' } }, spec: { clusterIP: None, ports: [{ name: web, port: 80 }, { name: echo, port: 53, protocol: UDP }] } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: db-4, labels: { kubernetes.io/service-name: db } }
addressType: IPv4
ports: [{ name: web, port: 8080 }, { name: echo, port: 8053, protocol: UDP }]
endpoints:
  - { addresses: [10.244.0.60], hostname: db-0, nodeName: cloud1 }
  - { addresses: [10.244.1.61], nodeName: edge1 }
  - { addresses: [10.244.1.62], hostname: db-2, conditions: { ready: false } }
  - { addresses: [10.244.1.63], conditions: { ready: false, serving: true, terminating: true } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: db-6, labels: { kubernetes.io/service-name: db } }
addressType: IPv6
ports: [{ name: web, port: 8080 }, { name: echo, port: 8053, protocol: UDP }]
endpoints:
  - { addresses: ['fd00:244::60'], hostname: db-0, nodeName: cloud1 }
---
{ apiVersion: v1, kind: Service, metadata: { name: asleep }, spec: { clusterIP: None } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: asleep-4, labels: { kubernetes.io/service-name: asleep } }
addressType: IPv4
ports: []
endpoints:
  - { addresses: [10.244.1.70], conditions: { ready: false } }
---
{ apiVersion: v1, kind: Service, metadata: { name: portless }, spec: { clusterIP: None } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: portless-4, labels: { kubernetes.io/service-name: portless } }
addressType: IPv4
ports: []
endpoints:
  - { addresses: [10.244.1.71] }
---
{ apiVersion: v1, kind: Service, metadata: { name: eager }, spec: { clusterIP: None, publishNotReadyAddresses: true } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: eager-4, labels: { kubernetes.io/service-name: eager } }
addressType: IPv4
ports: []
endpoints:
  - { addresses: [10.244.1.72] }
  - { addresses: [10.244.1.73], conditions: { ready: false } }
---
{ apiVersion: v1, kind: Service, metadata: { name: outside }, spec: { type: ExternalName, externalName: www.example.org } }
---
{ apiVersion: v1, kind: Service, metadata: { name: inside }, spec: { type: ExternalName, externalName: till.default.svc.cluster.local } }
---
{ apiVersion: v1, kind: Service, metadata: { name: astray }, spec: { type: ExternalName, externalName: missing.example.org } }
