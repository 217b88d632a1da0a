# Runs YurtHub between the API server and the kubelet of each edge.
# FRAMEWORK_FILES contains yurthub, and in manifests/ the NodePool CRDs and the RBAC rules and ConfigMap of the yurthub chart.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  expose_api_server
  admin apply --server-side -f "$FRAMEWORK_FILES/manifests"
  admin wait --for=condition=Established crd/nodepools.apps.openyurt.io
  admin apply -f - <<<'{ "apiVersion": "apps.openyurt.io/v1beta2", "kind": "NodePool", "metadata": { "name": "plant-a" }, "spec": { "type": "Edge" } }'
  admin label nodes edge1 edge2 openyurt.io/is-edge-worker=true apps.openyurt.io/nodepool=plant-a
}

run_node() {
  if [ "$node" = cloud1 ]; then approve_certificates & run_kubelet "$kubeconfig"; fi
  mkdir -p /etc/kubernetes/pki /var/lib/kubelet/pki
  cp "$kubeconfig" /etc/kubernetes/kubelet.conf
  cp "$lab/kubernetes/ca.crt" /etc/kubernetes/pki
  kubelet_credentials >/var/lib/kubelet/pki/kubelet-client-current.pem
  supervise yurthub "$FRAMEWORK_FILES/yurthub" --node-name="$node" --node-ip="$address" --server-addr="https://$api_server:6443" \
    --bootstrap-mode=kubeletcertificate --nodepool-name=plant-a --namespace=kube-system --enable-dummy-if=false --v=2 &
  cat >"$own/local.kubeconfig" <<END
apiVersion: v1
kind: Config
clusters: [{ name: hub, cluster: { server: "http://127.0.0.1:10261" } }]
contexts: [{ name: hub, context: { cluster: hub } }]
current-context: hub
END
  run_kubelet "$own/local.kubeconfig"
}

# Approves the serving certificates of the two YurtHubs, which is otherwise the job of yurt-manager.
approve_certificates() {
  local k=("${kubelet%/*}/kubectl" --kubeconfig="$lab/kubernetes/admin.kubeconfig")
  until [ "$("${k[@]}" get csr 2>/dev/null | grep -c Issued)" -ge 2 ]; do
    "${k[@]}" get csr -o name | xargs -r "${k[@]}" certificate approve || true
    sleep 3
  done
}
