#!/usr/bin/env bash
# The operator with real kubelets, under ping (K2): all pods rolled, an image that does not start, a node in a
# cut, bare pods, an agent that starts anew with no API; then a machine boots. Needs root.
# IDLE=3600 then counts writes for so many seconds. PLAYED=1 rolls on the stand-ins of 'lab up --kubernetes'.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=/run/selvedge-lab/roll kind=kubelet
[ -z "${PLAYED-}" ] || kind=
programs="$(multi-jvm-tests/kubernetes/binaries $kind)"
lab() { ./selvedge lab --lab roll "$@"; }
on() { nsenter --net="/run/netns/selv-roll-$1" "${@:2}"; }
k() { on cloud1 "$programs/kubectl" --kubeconfig=$root/kubernetes/admin.kubeconfig -n selvedge "$@"; }
step() { printf '%4d s  %s\n' $SECONDS "$*"; }
fail() { step "FAILED: $*"; k get pods -A -o wide; k describe configmap operator; exit 1; }
await() { local until=$((SECONDS + 300)); until "$@" 2>/dev/null; do [ $SECONDS -lt $until ] || fail "$*"; sleep 1; done; }
want() { k patch fabric beijing --type=merge -p "spec: { workloads: { $1 } }" >/dev/null; }
says() { [[ "$(k get configmap operator -o 'jsonpath={.data.state}')" = *"$1"* ]]; }
pods() { # how many, their field, its value
  local all; all="$(k get pods --field-selector=spec.nodeName!=,status.phase!=Failed --no-headers -o "custom-columns=N:.spec.nodeName,V:$2")"
  [ -z "$(cut -d' ' -f1 <<<"$all" | sort | uniq -d)" ] || fail "two pods on a node"
  [ "$(grep -c "$3\$" <<<"$all")" = "$1" ]
}
images() { pods "$1" '.spec.containers[0].image' "$2"; }
address() { k get pod -n default "$1" -o 'jsonpath={.status.podIP}'; }
[ -n "$kind" ] || address() { on "$1" ip -4 -o address show eth0 | grep -oP 'inet \K[0-9.]+'; }
answers() { on "$1" fping -q -r0 "$(address "$2")"; }
ready() { on "$1" bash -c 'exec 3<>/dev/tcp/127.0.0.1/7950; printf "GET /healthz HTTP/1.1\r\n\r\n" >&3; grep -q "^HTTP.* 200" <&3'; }
direct() { [[ "$(lab status)" != *relay* ]]; }
service() { ./selvedge service till --lab roll --from edge1; }
chosen() { service | grep -qE "^$1 .* chosen"; }
container() { for pid in $(ip netns pids "selv-roll-$1"); do grep -qa "wait.selv-roll-$1" "/proc/$pid/cmdline" && grep -qP '^NSpid:.*\t1$' "/proc/$pid/status" && echo "$pid" && return; done; }
writes() { grep -cE '"verb":"(create|update|patch|delete)"' $root/kubernetes/audit.log; }

pingers=()
ping_from() {
  nsenter --net="/run/netns/selv-roll-$1" ping -n -i 0.05 "$(address "$2")" >"$root/$1-$2.ping" &
  pingers+=($!)
}
none_lost() { # one may be under way
  kill -INT "${pingers[@]}"; wait "${pingers[@]}" || true; pingers=()
  for each in "$root"/*.ping; do
    awk -F'[= ]' -v flow="${each##*/}" '/bytes from/ { n++; if ($6 > last) last = $6 } /transmitted/ { sent = $1 }
      END { printf "        %s: %d of %d lost\n", flow, last - n, sent; exit !n || last != n || sent - last > 2 }' "$each" || fail "pings were lost"
    rm "$each"
  done
}

[ ! -e $root ] || { echo "a lab 'roll' is up: ./selvedge lab --lab roll down" >&2; exit 2; }
trap '[ -n "${KEEP-}" ] || lab down' EXIT
lab up -f examples/demo "--${kind:-kubernetes}" --timeout 200s >/dev/null
await says "as wanted"; await direct
ping_from edge1-a edge2-a; ping_from edge1-a cloud1-a; ping_from edge3-a edge4-a; ping_from cloud1-a edge4-a

step "all pods are rolled, the operator's own too"
want "image: 'localhost/selvedge:2'"; await images 5 :2; await says "as wanted"
[ -n "$kind" ] || { none_lost; step "ALL HELD"; exit; } # stand-ins know no images
step "an image that is no agent stops at the first node"
want "image: 'localhost/pause:1'"; await images 1 pause:1
for _ in $(seq 20); do images 4 :2 && says "of edge1" || fail "it went on"; sleep 1; done
step "and is taken back"
want "image: 'localhost/selvedge:2'"; await images 5 :2; await says "as wanted"
none_lost

step "bare pods take over, but not on a node in a cut, nor on its peer"
lab cut edge3 >/dev/null; await eval '[[ "$(lab status)" = *"edge4 to edge3"* ]]'
ping_from edge1-a edge2-a; ping_from edge2-a cloud1-a
want "edges: Pods"; await says "2 pods wait"; pods 2 '.metadata.ownerReferences[0].kind' Node || fail "in a cut"
lab heal edge3 >/dev/null; await pods 4 '.metadata.ownerReferences[0].kind' Node; await says "as wanted"
none_lost

step "an agent starts anew while no API answers"
ping_from edge1-a edge2-a
lab cut cloud1 >/dev/null; lab kill edge1 >/dev/null; await ready edge1; lab heal cloud1 >/dev/null
none_lost

step "a Service over pods of a site follows their readiness while no API hears of it"
k label -n default pod edge2-a edge1-b till=yes >/dev/null
k create -n default service clusterip till --clusterip=10.96.0.77 --tcp=80:8080 >/dev/null; k set selector -n default service till till=yes >/dev/null
await chosen edge2-a; await chosen edge1-b
[[ "$(service)" = *"by the runtime and the kubelet"* ]] || fail "$(service)"
lab cut plant-a >/dev/null
server="$(awk '/^nameserver/ { print $2 }' "/proc/$(container edge1-a)/root/etc/resolv.conf")"
[ "$(on edge1-a dig +short "@$server" till.default.svc.cluster.local)" = 10.96.0.77 ] || fail "the name server that its kubelet gave a pod: '$server'"
for _ in 1 2; do # the second time its kubelet waits before it starts it again
  await chosen edge1-b; kill -KILL "$(await container edge1-b)"
done
await eval '! chosen edge1-b'; await chosen edge1-b
lab heal plant-a >/dev/null

step "a machine boots, and its pods wait for the filter"
former="$(address edge2-a)"
for pid in $(ip netns pids selv-roll-edge2); do kill -KILL "$pid" 2>/dev/null || true; done
await eval '[ -z "$(ip netns pids selv-roll-edge2)" ]'
on edge2 sh -c 'nft flush ruleset; ip link del cni0; ip link del selvedge0; ip route flush table all proto 83'
on edge2 unshare --mount --pid --uts --fork --kill-child --mount-proc multi-jvm-tests/kubernetes/machine up $root \
  "$(grep -oP 'JAVA_HOME=\K[^"]+' $root/image/selvedge.json)" edge2 192.168.50.12 "$programs/kubelet" >/dev/null 2>&1 &
await answers edge1-a edge2-a
[ "$(address edge2-a)" = "$former" ] || fail "its pod has another address"
await chosen edge2-a
grep -q "failed (add).*/var/lib/selvedge/leases" $root/nodes/edge2/containerd.log || fail "no pod came before the agent"
[[ "$(lab status)" = *"clear-text packets: 0"* ]] || fail "packets in clear"

if [ -n "${IDLE-}" ]; then
  k wait --for=condition=Carries fabrics,communities --all --timeout=10m >/dev/null
  sleep 330 # what was too restless to be written is written within five minutes
  before=$(writes); sleep "$IDLE"
  [ "$(writes)" = "$before" ] || fail "$(($(writes) - before)) writes at rest"
  step "no write in $IDLE s"
fi
step "ALL HELD"
