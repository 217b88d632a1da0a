# OpenYurt's kube-proxy and CoreDNS remain in use, because they support NodePools.
# See docs/how-to/frameworks.md.
agent:
  placement: Pods
  args: { ENABLE_DNS: "false", ENABLE_PROXY: "false" }
