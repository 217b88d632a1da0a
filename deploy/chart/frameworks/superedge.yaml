# SuperEdge's kube-proxy and edge-coredns remain in use, because they support ServiceGrids.
# See docs/how-to/frameworks.md.
agent:
  placement: Pods
  args: { ENABLE_DNS: "false", ENABLE_PROXY: "false" }
