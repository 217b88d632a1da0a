apiVersion: v2
name: selvedge
description: Secure container networking for Kubernetes at the edge
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">= 1.31.0-0" # the first version whose CEL supports CIDRs
annotations: { licenses: Apache-2.0 }
