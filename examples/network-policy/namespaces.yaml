# A namespace needs a manifest only if policies select it by labels other than its name.
apiVersion: v1
kind: Namespace
metadata:
  name: ops
  labels: { team: ops }
