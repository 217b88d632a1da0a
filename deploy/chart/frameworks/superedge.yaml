# See docs/how-to/frameworks/superedge.md. Its own kube-proxy and edge-coredns know ServiceGrids, and stay.
agent:
  placement: Pods
  args: { ENABLE_DNS: "false", ENABLE_PROXY: "false" }
