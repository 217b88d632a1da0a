# The Admin tier is evaluated first, so no NetworkPolicy can block the pods of the ops team.
apiVersion: policy.networking.k8s.io/v1beta1
kind: ClusterNetworkPolicy
metadata:
  name: monitoring
spec:
  tier: Admin
  priority: 10
  subject:
    namespaces: {}
  ingress:
    - name: from-ops
      action: Accept
      from:
        - namespaces:
            matchLabels: { team: ops }
