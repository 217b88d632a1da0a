# Shared functions of the extensions of ../machine. In each cluster of their labs, cloud1 runs the API server.
api_server=10.99.1.2 # in the lab of the directory lab/

admin() {
  local name=${lab/\/cluster-/-} # LAB, or LAB-CLUSTER for one of several clusters
  nsenter --net="/run/netns/selv-${name##*/}-cloud1" "$(<"$lab/kubernetes/binaries")/kubectl" \
    --kubeconfig="$lab/kubernetes/admin.kubeconfig" "$@"
}

# Gives the API server the certificate and the endpoints that it has in a real cluster.
expose_api_server() {
  local names=IP:127.0.0.1,IP:$api_server,IP:10.96.0.1,DNS:localhost,DNS:kubernetes.default,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local
  (cd "$lab/kubernetes" && openssl req -x509 -new -key server.key -subj /CN=kube-apiserver -CA ca.crt -CAkey ca.key -days 30 \
    -addext "subjectAltName=$names" -addext basicConstraints=CA:FALSE -out server.new && mv server.new server.crt)
  admin apply -f - >/dev/null <<END
apiVersion: v1
kind: Endpoints
metadata: { name: kubernetes, namespace: default, labels: { endpointslice.kubernetes.io/skip-mirror: "true" } }
subsets: [{ addresses: [{ ip: $api_server }], ports: [{ name: https, port: 6443 }] }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: kubernetes, namespace: default, labels: { kubernetes.io/service-name: kubernetes } }
addressType: IPv4
endpoints: [{ addresses: [$api_server], conditions: { ready: true } }]
ports: [{ name: https, port: 6443 }]
END
}

# LOG COMMAND...: runs a command and restarts it whenever it exits, as systemd would.
supervise() { while :; do "${@:2}" >>"$own/$1.log" 2>&1 || true; sleep 2; done; }

# Prints the kubelet's client certificate and key in PEM format.
kubelet_credentials() { grep -oP 'client-(certificate|key)-data: \K[A-Za-z0-9+/=]+' "$kubeconfig" | while read -r each; do base64 -d <<<"$each"; done; }

# PROGRAM...: creates and enters the root directory of the test images. It contains BusyBox and the given programs of this
# host with their libraries. The programs must include bash and nc.openbsd, which become sh and nc.
start_test_layer() {
  local each
  mkdir -p "$lab"/test-image/root/{usr/{bin,sbin,lib,lib64},etc,tmp,uploads} && cd "$lab/test-image/root" && chmod 1777 tmp
  for each in bin sbin lib lib64; do ln -s usr/$each $each; done
  cp /bin/busybox .
  for each in "$@"; do
    each="$(command -v "$each")" && cp "$each" usr/bin
    ldd "$each" | grep -oP '=> \K/\S+' | xargs cp -L -t usr/lib # The image lacks the host's search path for libraries.
    ldd "$each" | grep -oP '^\s*\K/\S+' | xargs cp -L --parents -t .
  done
  ln -s nc.openbsd usr/bin/nc && ln -s bash usr/bin/sh
  for each in $(./busybox --list); do [ -e "usr/bin/$each" ] || ln -s /busybox "usr/bin/$each"; done
  echo 'root:x:0:0::/:/bin/sh' >etc/passwd && echo 'hosts: files dns' >etc/nsswitch.conf
}

# Packs the root directory into layer.tar, and enters the directory for the images' configurations and manifest.json.
finish_test_layer() { tar -cf ../layer.tar . && cd .. && rm -r root; }

# ENTRYPOINT COMMAND: prints the configuration of an image that consists of layer.tar. Both arguments are lists of JSON strings.
image_config() {
  cat <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": [$1], "Cmd": [$2], "Env": ["PATH=/usr/bin"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
END
}

# Packs the images into $lab/test-images.tar.
save_test_images() { tar -cf ../test-images.tar ./* && cd .. && rm -r test-image; }
