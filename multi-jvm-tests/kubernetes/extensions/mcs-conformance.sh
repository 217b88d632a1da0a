# Adds what the Multi-Cluster Services conformance suite needs to each cluster of the lab in mcs-lab/: substitutes for its
# two images, an image of CoreDNS, and kube-proxy on the cloud node.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  api_server=$(grep -oP 'name: cloud1,.* address: \K[0-9.]+' "$lab/lab.yaml")
  expose_api_server
  start_test_layer bash socat nc.openbsd nslookup
  cp "$("$checkout/multi-jvm-tests/kubernetes/binaries" coredns)/coredns" .
  finish_test_layer
  image_config '' '"sh"' >tools.json
  cat >manifest.json <<END
[{"Config": "tools.json", "Layers": ["layer.tar"],
  "RepoTags": ["docker.io/alpine/socat:1.7.4.4", "docker.io/nicolaka/netshoot:v0.15", "localhost/coredns:1"]}]
END
  save_test_images
}

run_node() {
  ctr -n k8s.io images import "$lab/test-images.tar"
  if [ "$node" = cloud1 ]; then
    cp /run/debian-plugins/{bridge,host-local,loopback} "$plugins" # for the lab's emulation of Flannel
    sed -i 's/^clusterDNS: .*/clusterDNS: [10.96.0.10]/' /run/kubelet.yaml
    # The conntrack flags keep kube-proxy from changing settings of the whole host.
    supervise kube-proxy "${kubelet%/*}/kube-proxy" --kubeconfig="$lab/kubernetes/admin.kubeconfig" --hostname-override="$node" \
      --detect-local-mode=NodeCIDR --conntrack-max-per-core=0 --conntrack-tcp-timeout-{established,close-wait}=0 &
  fi
  run_kubelet "$kubeconfig"
}
