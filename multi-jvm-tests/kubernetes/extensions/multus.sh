# Runs containerd 2 on the edges, with Multus's thin plugin in front of Selvedge on edge1. cloud1 keeps Debian's containerd.
source "${BASH_SOURCE[0]%/*}/common.sh"
programs="$("$checkout/multi-jvm-tests/kubernetes/binaries" containerd multus)"

prepare() {
  expose_api_server
  admin -n kube-system create serviceaccount multus
  admin create clusterrole multus --verb=get,update,create,patch --resource=pods,pods/status,events
  admin create clusterrolebinding multus --clusterrole=multus --serviceaccount=kube-system:multus
  admin -n kube-system create token multus --duration=24h >"$lab/multus.token"
}

# All settings keep their defaults, except for what a host without a registry or full privileges needs.
start_runtime() {
  [ "$1" != cloud1 ] || { run_debian_containerd; return; }
  plugins=/opt/cni/bin
  cat >/run/containerd.toml <<END
version = 3
[plugins."io.containerd.cri.v1.images"]
  pinned_images = { sandbox = "localhost/pause:1" }
[plugins."io.containerd.cri.v1.runtime"]
  restrict_oom_score_adj = true
  containerd.runtimes.runc = { runtime_type = "io.containerd.runc.v2", base_runtime_spec = "/run/spec.json" }
END
  PATH=$programs:$PATH containerd -c /run/containerd.toml >>"$own/containerd.log" 2>&1 &
}

run_node() {
  if [ "$node" = edge1 ]; then
    local account=/run/secrets/kubernetes.io/serviceaccount
    install -D "$lab/multus.token" $account/token && cp "$lab/kubernetes/ca.crt" $account
    KUBERNETES_SERVICE_HOST=10.96.0.1 KUBERNETES_SERVICE_PORT=443 supervise multus "$programs/thin_entrypoint" \
      --multus-bin-file="$programs/multus" --cni-bin-dir=/opt/cni/bin --{cni-conf,multus-autoconfig}-dir=/etc/cni/net.d &
  fi
  run_kubelet "$kubeconfig"
}
