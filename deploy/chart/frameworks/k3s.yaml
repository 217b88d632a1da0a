# See docs/how-to/frameworks/k3s.md. Selvedge takes the place of its Flannel and its kube-proxy, on all nodes.
cluster:
  clusterCIDR: [10.42.0.0/16]
  serviceClusterIPRange: [10.43.0.0/16]
  apiServer: 127.0.0.1:6443 # where the connector is a server; 127.0.0.1:6444 on an agent
