# Selvedge replaces the Flannel and kube-proxy of k3s on all nodes.
# See docs/how-to/frameworks.md.
cluster:
  clusterCIDR: [10.42.0.0/16]
  serviceClusterIPRange: [10.43.0.0/16]
  apiServer: 127.0.0.1:6443 # if the connector is a k3s server; 127.0.0.1:6444 on a k3s agent
