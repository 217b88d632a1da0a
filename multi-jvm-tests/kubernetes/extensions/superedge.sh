# Runs lite-apiserver between the API server and the kubelet of each edge. FRAMEWORK_FILES contains lite-apiserver.
source "${BASH_SOURCE[0]%/*}/common.sh"

prepare() {
  expose_api_server
  admin label nodes edge1 edge2 superedge.io/node-edge=enable
}

run_node() {
  [ "$node" != cloud1 ] || run_kubelet "$kubeconfig"
  kubelet_credentials >/run/kubelet.pem
  echo '[{"cert": "/run/kubelet.pem", "key": "/run/kubelet.pem"}]' >/run/clients.json
  supervise lite-apiserver "$FRAMEWORK_FILES/lite-apiserver" --ca-file="$lab/kubernetes/ca.crt" --tls-config-file=/run/clients.json \
    --tls-cert-file="$lab/kubernetes/server.crt" --tls-private-key-file="$lab/kubernetes/server.key" \
    --kube-apiserver-url=$api_server --kube-apiserver-port=6443 --file-cache-path=/var/lib/lite-apiserver &
  sed "s/$api_server:6443/127.0.0.1:51003/" "$kubeconfig" >"$own/local.kubeconfig"
  run_kubelet "$own/local.kubeconfig"
}
