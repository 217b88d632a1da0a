# A host cluster, and a member that consists of one machine behind NAT.
# See docs/how-to/connect-clusters.md.
apiVersion: selvedge.io/v1alpha1
kind: MultiClusterLab
metadata: { name: single-node }
spec: { host: hq, members: [shop] }
