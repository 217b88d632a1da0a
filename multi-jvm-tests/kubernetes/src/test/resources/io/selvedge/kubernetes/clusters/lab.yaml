# The clusters of MultiClusterKubernetesIT.
apiVersion: selvedge.io/v1alpha1
kind: MultiClusterLab
metadata: { name: clusters }
spec: { host: beijing, members: [shanghai] }
