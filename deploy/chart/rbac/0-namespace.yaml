# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# For those who apply this folder by hand; Helm makes it by --create-namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: selvedge
