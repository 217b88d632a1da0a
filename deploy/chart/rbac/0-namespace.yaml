# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Needed only when applying this directory manually. Helm creates it with --create-namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: selvedge
