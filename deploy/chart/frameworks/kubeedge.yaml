# KubeEdge edges have no kube-proxy or CoreDNS, and their Kubernetes API is only a cache.
# See docs/how-to/frameworks.md.
agent:
  placement: Pods
  args: { ENABLE_DNS: "true", ENABLE_PROXY: "true" }
