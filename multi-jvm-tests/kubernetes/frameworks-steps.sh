# The steps of frameworks.sh.
programs="$(multi-jvm-tests/kubernetes/binaries kubelet kube-proxy helm4)"
values=(--values values.yaml --values "deploy/chart/frameworks/$name.yaml")
own_services=(--set-string agent.args.ENABLE_DNS=true,agent.args.ENABLE_PROXY=true)
all_pods=10.96.0.80 edge_pods=10.96.0.81 # the ClusterIPs of the two test Services

k() { on cloud1 "$programs/kubectl" --kubeconfig=$root/kubernetes/admin.kubeconfig "$@"; }
workstation() { lab shell "$*"; }
fail() { step "FAILED: $*"; k get nodes,pods -A -o wide; workstation kubectl selvedge doctor || true; exit 1; }
upgrade() { workstation helm upgrade selvedge deploy/chart -n selvedge "${values[@]}" "$@" >/dev/null; workstation kubectl selvedge rollout >/dev/null || fail "the rollout stalled"; }
process() { local pid; for pid in $(ip netns pids "selv-$name-$1"); do ! grep -qsx "$2" "/proc/$pid/comm" || echo "$pid"; done; }
pod_process() { pgrep -of "^/busybox nc .* echo $1 $name$"; }
in_pod() { nsenter --net --target="${pod_pid-$(pod_process "$1")}" "${@:2}"; }
pod_address() { in_pod "$1" ip -4 -o address show eth0 | grep -oP 'inet \K[0-9.]+'; }
call() { in_pod "$1" socat -T3 -u "TCP:$2,connect-timeout=3" - | grep -o '^[a-z0-9]\+'; }
responders() { for _ in $(seq 30); do call "$1" "$2:80" || echo failed; done | sort -u | xargs; }
responders_are() { [ "$(responders "$1" "$2")" = "$3" ]; }
resolves() { [ "$(in_pod "$1" dig +short +time=2 +tries=2 @169.254.25.10 edges.default.svc.cluster.local)" = $edge_pods ]; }
node_is() { [ "$(k get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')" = "$2" ]; }
ready_endpoints() { [ "$(k get endpointslices -l kubernetes.io/service-name=all -o json | jq '[.items[].endpoints[]? | select(.conditions.ready)] | length')" = "$1" ]; }
doctor_passes() { workstation kubectl selvedge doctor >/dev/null; }
await_recovery() { await node_is edge1 True; await node_is edge2 True; await ready_endpoints 3; pause=5 await doctor_passes; }

# SERVICE-IP: connects to the Service and resolves a name from the pods of both edges, until assert_no_request_failed.
start_requests() {
  rm -f "$root/stop-requests"; requesters=()
  for each in edge1 edge2; do
    local pod_pid; pod_pid="$(pod_process $each)" # a search for each request would take most of the CPU time
    while [ -d "$root" ] && [ ! -e "$root/stop-requests" ]; do
      printf '%(%T)T connection %s\n' -1 "$(call $each "$1:80" 2>/dev/null || echo failed)"
      printf '%(%T)T query %s\n' -1 "$(resolves $each && echo answered || echo failed)"
      sleep 0.5
    done >"$root/$each.requests" &
    requesters+=($!)
  done
}
assert_no_request_failed() {
  touch "$root/stop-requests"; wait "${requesters[@]}"
  awk '{ all[$2]++ } $3 == "failed" { failed[$2]++ } END { for (each in all) printf "        %s: %d of %d failed\n", each, failed[each], all[each] }' "$root"/*.requests
  ! grep -m5 failed "$root"/*.requests || fail "requests failed"
}

create_workloads() {
  for each in cloud1 edge1 edge2; do
    k apply -f - >/dev/null <<END
apiVersion: v1
kind: Pod
metadata: { name: web-$each, labels: { app: web, location: ${each%?} } }
spec:
  nodeName: $each
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  tolerations: [{ key: node.kubernetes.io/unreachable, operator: Exists }, { key: node.kubernetes.io/not-ready, operator: Exists }]
  containers:
  - name: web
    image: localhost/pause:1
    command: [/busybox, nc, -ll, -p, "8080", -e, /busybox, echo, $each, $name]
    readinessProbe: { tcpSocket: { port: 8080 } }
END
  done
  k apply -f - >/dev/null <<END
apiVersion: v1
kind: Service
metadata: { name: all }
spec: { clusterIP: $all_pods, selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: edges }
spec: { clusterIP: $edge_pods, selector: { location: edge }, ports: [{ port: 80, targetPort: 8080 }] }
END
  await ready_endpoints 3
}

install_selvedge() {
  step "install with the default values, and change to the values of $name"
  lab up -f multi-jvm-tests/kubernetes/extensions/lab --kubelet --timeout 400s >/dev/null
  upgrade
  create_workloads
}

check_with_kube_proxy() {
  step "the framework's kube-proxy serves Services through the tunnels"
  k create clusterrolebinding edge-kube-proxy --clusterrole=system:node-proxier --group=system:nodes >/dev/null
  nsenter --all --target="$(process edge1 kubelet)" "$programs/kube-proxy" --kubeconfig="$root/nodes/edge1/local.kubeconfig" --hostname-override=edge1 \
    --cluster-cidr=10.244.0.0/16 --conntrack-max-per-core=0 --conntrack-tcp-timeout-{established,close-wait}=0 &>"$root/kube-proxy.log" &
  await responders_are edge1 $all_pods "cloud1 edge1 edge2"
  pause=5 await doctor_passes
  step "Selvedge replaces kube-proxy and provides DNS"
  kill "$(process edge1 kube-proxy)"
  nsenter --all --target="$(process edge1 kubelet)" "$programs/kube-proxy" --cleanup &>>"$root/kube-proxy.log" || true
  values+=("${own_services[@]}"); upgrade
}

check_traffic() {
  step "pods reach each other, Services, DNS and the API server"
  for from in cloud1 edge1 edge2; do
    for to in cloud1 edge1 edge2; do await call $from "$(pod_address $to):8080" >/dev/null; done
  done
  for from in edge1 edge2; do
    await responders_are $from $all_pods "cloud1 edge1 edge2"
    await resolves $from
    await in_pod $from curl -sS -m5 -o /dev/null --cacert "$root/kubernetes/ca.crt" https://10.96.0.1/version
  done
  pause=5 await doctor_passes
}

check_edgecore_restart() {
  step "edgecore is killed, and later the agent is killed too"
  start_requests $all_pods
  kill -KILL "$(process edge1 edgecore)"; sleep 60
  healthy edge1 || fail "the agent did not survive the restart of edgecore"
  kill -KILL "$(process edge1 java)"; sleep 5; await healthy edge1
  assert_no_request_failed
  await_recovery
}

check_cloudcore_outage() {
  step "cloudcore is stopped for $outage s"
  start_requests $all_pods
  touch "$root/stop-cloudcore"; kill -KILL "$(process cloud1 cloudcore)"; local end=$((SECONDS + outage))
  pause=5 await node_is edge1 Unknown; pause=5 await ready_endpoints 1
  responders_are edge1 $all_pods "cloud1 edge1 edge2" || fail "endpoints are missing while their Nodes are Unknown"
  sleep $((end > SECONDS ? end - SECONDS : 0)); rm "$root/stop-cloudcore"
  await_recovery; sleep 30
  assert_no_request_failed
}

check_partition() {
  step "the site is disconnected for $outage s"
  start_requests $edge_pods
  lab cut plant-a >/dev/null; local end=$((SECONDS + outage))
  pause=5 await node_is edge1 Unknown
  responders_are edge1 $all_pods "edge1 edge2" || fail "the Service does not use exactly the pods of the site"
  sleep $((end > SECONDS ? end - SECONDS : 0)); lab heal plant-a >/dev/null
  await_recovery; sleep 30
  assert_no_request_failed
}

check_offline_reboot() {
  step "an edge reboots while the site is disconnected"
  lab cut plant-a >/dev/null; local start=$SECONDS
  ip netns pids "selv-$name-edge2" | xargs kill -KILL 2>/dev/null || true
  await eval '[ -z "$(ip netns pids selv-$name-edge2)" ] && ! pod_process edge2 >/dev/null'
  multi-jvm-tests/kubernetes/machine tidy "$root"
  on edge2 sh -c 'nft flush ruleset; ip link del cni0; ip link del selvedge0; ip route flush table all proto 83'
  on edge2 setsid unshare --mount --pid --uts --fork --kill-child --mount-proc multi-jvm-tests/kubernetes/machine up "$root" \
    edge2 192.168.50.12 "$programs/kubelet" &>>"$root/nodes/edge2/reboot.log" &
  await pod_process edge2 >/dev/null
  await responders_are edge1 $all_pods "edge1 edge2"; await responders_are edge2 $all_pods "edge1 edge2"; await resolves edge2
  step "the edge serves its pods again after $((SECONDS - start)) s"
  lab heal plant-a >/dev/null
  await_recovery
}

check_upgrade() {
  step "a rolling update replaces all agents"
  start_requests $all_pods
  upgrade --set image.tag=next
  [ "$(workstation kubectl -n selvedge get pods -l selvedge.io/placement -o 'custom-columns=IMAGE:.spec.containers[0].image,IKE:.spec.initContainers[0].image' | grep -c ':next .*:next')" = 3 ] || fail "not all pods were updated"
  assert_no_request_failed
  [[ "$(lab status)" = *"clear-text packets: 0"* ]] || fail "packets were sent unencrypted"
}

check_reinstall() {
  step "uninstall"
  k delete pods -l app=web >/dev/null
  workstation helm uninstall selvedge -n selvedge >/dev/null
  for each in cloud1 edge1 edge2; do await eval "! on $each nft list table inet selvedge &>/dev/null"; done
  step "install again"
  workstation helm install selvedge deploy/chart -n selvedge "${values[@]}" >/dev/null
  await healthy cloud1 edge1 edge2
  create_workloads
  check_traffic
}
