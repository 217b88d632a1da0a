# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Exports a Service to the cluster set as till.shop.svc.clusterset.local. Apply this file in each
# cluster that runs pods with the label app=till. See docs/how-to/connect-clusters.md.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: Service
metadata: { name: till, namespace: shop }
spec:
  selector: { app: till }
  ports: [{ name: http, port: 80, targetPort: 8080, appProtocol: http }]
  # Clients use the nearest cluster with working pods. Without this field, they use all clusters.
  trafficDistribution: PreferClose
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: { name: till, namespace: shop }
spec:
  exportedLabels: { team: checkout }
