# See docs/how-to/frameworks/kubeedge.md. Its edges have neither a kube-proxy nor a CoreDNS, and their API is a cache.
agent:
  placement: Pods
  args: { ENABLE_DNS: "true", ENABLE_PROXY: "true" }
