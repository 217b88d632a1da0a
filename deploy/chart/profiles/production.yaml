# Runs the authority and the operator on a cloud Node that is not reachable from the Internet. The
# connectors then have no key of the authority and no permission in Kubernetes.
# Also set cluster.authorityNode. See docs/how-to/install.md.
profile: production
operator:
  certValidityPeriod: 90
admission: true
