# See docs/how-to/frameworks/openyurt.md. Its own kube-proxy and CoreDNS know NodePools, and stay.
agent:
  placement: Pods
  args: { ENABLE_DNS: "false", ENABLE_PROXY: "false" }
