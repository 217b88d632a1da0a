# The lab of ClusterPathsIT, which adds west-flannel or west-calico to the directory west.
apiVersion: selvedge.io/v1alpha1
kind: MultiClusterLab
metadata: { name: cluster-paths }
spec: { host: hq, members: [east, west] }
