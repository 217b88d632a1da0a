# Runs cloudcore on the cloud node, and edgecore instead of the kubelet on the edges.
# FRAMEWORK_FILES contains cloudcore, edgecore, and the CRDs of the cloudcore chart in manifests/.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  expose_api_server
  admin create namespace kubeedge
  admin apply --server-side -f "$FRAMEWORK_FILES/manifests"
}

run_node() {
  mkdir -p /etc/kubeedge/config /var/lib/kubeedge
  if [ "$node" = cloud1 ]; then run_cloudcore & run_kubelet "$kubeconfig"; else run_edgecore; fi
}

run_cloudcore() {
  cat >/etc/kubeedge/config/cloudcore.yaml <<END
apiVersion: cloudcore.config.kubeedge.io/v1alpha2
kind: CloudCore
kubeAPIConfig: { kubeConfig: $lab/kubernetes/admin.kubeconfig }
modules:
  cloudHub: { advertiseAddress: [$api_server] }
  cloudStream:
    enable: true
    tlsStreamCAFile: $lab/kubernetes/ca.crt
    tlsStreamCertFile: $lab/kubernetes/server.crt
    tlsStreamPrivateKeyFile: $lab/kubernetes/server.key
END
  (until "${kubelet%/*}/kubectl" --kubeconfig="$lab/kubernetes/admin.kubeconfig" -n kubeedge get secret tokensecret \
    -o 'go-template={{.data.tokendata | base64decode}}' >"$lab/token.new" 2>/dev/null; do sleep 2; done; mv "$lab/token.new" "$lab/token") &
  # The test stops cloudcore by creating the file stop-cloudcore and then killing the process.
  supervise cloudcore sh -c '[ -e "$0" ] || exec "$1"' "$lab/stop-cloudcore" "$FRAMEWORK_FILES/cloudcore"
}

run_edgecore() {
  until [ -e "$lab/token" ]; do sleep 1; done
  [ -e /etc/kubeedge/config/edgecore.yaml ] || cat >/etc/kubeedge/config/edgecore.yaml <<END
apiVersion: edgecore.config.kubeedge.io/v1alpha2
kind: EdgeCore
modules:
  edgeHub:
    httpServer: https://$api_server:10002
    websocket: { enable: true, server: "$api_server:10000" }
    token: $(<"$lab/token")
  edgeStream: { enable: true, server: "$api_server:10004" }
  eventBus: { enable: false }
  edged:
    hostnameOverride: $node
    nodeIP: $address
    podSandboxImage: localhost/pause:1
    tailoredKubeletConfig:
      cgroupDriver: cgroupfs
      cgroupsPerQOS: false
      enforceNodeAllocatable: [none]
      failSwapOn: false
      localStorageCapacityIsolation: false
      evictionHard: { memory.available: 1Mi }
      imageGCHighThresholdPercent: 100
      clusterDNS: [169.254.25.10]
END
  touch /etc/resolv.conf
  supervise edgecore "$FRAMEWORK_FILES/edgecore"
}
