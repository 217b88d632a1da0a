# Adds the test images of the Kubernetes conformance suite, assembled from local programs, to each host.
# If RAW_SCTP is set, the program raw-sctp replaces the SCTP client and server of agnhost.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  expose_api_server
  start_test_layer bash curl dig getent nc.openbsd ip wget
  echo 'tries = 1' >etc/wgetrc # as in BusyBox
  cp "$("$checkout/multi-jvm-tests/kubernetes/binaries" agnhost coredns regression-issue-74839)"/{agnhost,coredns,regression-issue-74839} .
  if [ -n "${RAW_SCTP-}" ]; then
    mv agnhost agnhost.upstream && cp "$("$checkout/multi-jvm-tests/kubernetes/binaries" raw-sctp)/raw-sctp" agnhost
  fi
  finish_test_layer
  image_config '"/agnhost"' '"pause"' >agnhost.json
  image_config '' '"sleep", "infinity"' >tools.json
  image_config '"/regression-issue-74839"' '' >conntrack.json
  cat >manifest.json <<END
[{"Config": "agnhost.json", "Layers": ["layer.tar"],
  "RepoTags": ["registry.k8s.io/e2e-test-images/agnhost:2.45", "registry.k8s.io/e2e-test-images/agnhost:2.56"]},
 {"Config": "conntrack.json", "Layers": ["layer.tar"], "RepoTags": ["registry.k8s.io/e2e-test-images/regression-issue-74839:1.2"]},
 {"Config": "tools.json", "Layers": ["layer.tar"], "RepoTags": ["registry.k8s.io/e2e-test-images/jessie-dnsutils:1.7",
  "registry.k8s.io/e2e-test-images/busybox:1.37.0-1", "registry.k8s.io/pause:3.10.1"]}]
END
  save_test_images
}

run_node() {
  ctr -n k8s.io images import "$lab/test-images.tar"
  sed -i '/^localStorageCapacityIsolation/d' /run/kubelet.yaml # One test waits for an eviction.
  run_kubelet "$kubeconfig"
}
