# Shared functions of the extensions of ../machine. All extensions use the lab in the directory lab/.
api_server=10.99.1.2

admin() {
  nsenter --net="/run/netns/selv-${lab##*/}-cloud1" "$("$checkout/multi-jvm-tests/kubernetes/binaries")/kubectl" \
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
