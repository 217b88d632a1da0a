#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# K3: a lab's API server has one trouble after the other. No ping may be lost, no record may change, and
# after each a changed Node has to arrive. Then nothing may be written for IDLE seconds. As root, in ten
# minutes; needs the Debian packages curl, faketime, jq and openssl.
set -euo pipefail
cd "$(dirname "$0")/../.."
hash curl faketime jq openssl
selvedge=$PWD/selvedge
lab() { "$selvedge" lab --lab chaos "$@"; }
trap 'lab down' EXIT
lab up -f examples/demo --kubernetes --no-operator >/dev/null
cd /run/selvedge-lab/chaos/kubernetes

inside=(ip netns exec selv-chaos-cloud1)
for each in etcd kube-apiserver; do cp "/proc/$(<$each.pid)/cmdline" $each.command; done
kubectl() { lab kubectl -- "$@" >/dev/null; }
fail() { echo "FAILED: $*"; exit 1; }
await() { local end=$((SECONDS + 120)); until "$@" 2>/dev/null; do ((SECONDS < end)) || fail "$*"; sleep 1; done; }
signal() { kill "-$1" "$(<"$2.pid")"; }
start() { mapfile -d '' words <"$1.command"; "${inside[@]}" "${words[@]}" &>>"$1.log" & echo $! >"$1.pid"; disown; }
serve() { start kube-apiserver; await kubectl get --raw /readyz; }
records() { lab status -o json | jq -c '[.nodes[].digests]'; }
changed() { [ "$(records)" != "$before" ]; }
calm() { before=$(records); sleep 3; ! changed; }
says() { "$selvedge" status --lab chaos -o json | jq -r '.problems[]' | grep -iE "$1" | cut -c1-240; }
content() { "$selvedge" status --lab chaos -o json | jq -e '.problems == []' >/dev/null; }

killed() { signal KILL kube-apiserver; await says 'last heard'; serve; }
stopped() { signal STOP kube-apiserver; await says 'last heard'; signal CONT kube-apiserver; }
slow() { for _ in 1 2 3 4; do signal STOP kube-apiserver; sleep 6; signal CONT kube-apiserver; sleep 0.3; done; }
without_etcd() { signal KILL etcd; sleep 45; start etcd; await kubectl get --raw /readyz; }
too_many() { # a level of priority that takes one request at a time, and a slow one in it
  cat >seatless.yaml <<END
{ apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: PriorityLevelConfiguration, metadata: { name: seatless },
  spec: { type: Limited, limited: { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: Reject } } } }
END
  kubectl apply -f "$PWD/seatless.yaml"
  seat seatless; sleep 2
  sleep 50 | "${inside[@]}" curl -so /dev/null --noproxy '*' --cacert ca.crt -X POST -T - -H 'Content-Type: application/json' \
    --oauth2-bearer "$(grep -oP 'token: \K\S+' cloud.kubeconfig)" https://127.0.0.1:6443/api/v1/namespaces/default/events &
  await says 'last heard'; seat workload-low
}
seat() {
  kubectl patch flowschema service-accounts --type=merge -p "metadata: { annotations: { apf.kubernetes.io/autoupdate-spec: 'false' } }
spec: { priorityLevelConfiguration: { name: $1 } }"
}
compacted() {
  local now; now=$(lab kubectl -- get --raw '/api/v1/nodes?limit=1' | jq .metadata.resourceVersion)
  "${inside[@]}" curl -fsS --noproxy '*' 127.0.0.1:2379/v3/kv/compaction -d "{\"revision\":$now}" >/dev/null
  signal KILL kube-apiserver; serve
}
restored() {
  signal STOP etcd; cp -r store backup; signal CONT etcd
  change
  signal KILL kube-apiserver; signal KILL etcd; rm -r store; mv backup store; start etcd; serve
  await says 'knows less'
}
new_ca() {
  openssl req -x509 -newkey rsa:2048 -nodes -keyout server.key -out server.crt -subj /CN=new -addext subjectAltName=IP:127.0.0.1 2>/dev/null
  local trust; trust="s|authority-data: [^ ]*|authority-data: $(base64 -w0 server.crt)|"
  sed -i "$trust" admin.kubeconfig; signal KILL kube-apiserver; serve
  await says 'not believed'; sed -i "$trust" ./*.kubeconfig
}
clock() { # of the cloud node, as no library can set that of a Go program
  lab kill cloud1 >/dev/null
  LD_PRELOAD=$(faketime -m now printenv LD_PRELOAD) FAKETIME=$1 NO_FAKE_STAT=1 \
    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 lab start cloud1 >/dev/null
  await content
}
change() { kubectl label --overwrite node edge1 "topology.kubernetes.io/zone=z$SECONDS"; await changed; await calm; }

pings=()
for from in edge1 edge3 cloud1; do ip netns exec "selv-chaos-$from-a" ping -ni 0.05 10.244.4.2 >"$from.pings" & pings+=($!); done
await calm
for trouble in killed stopped slow too_many without_etcd compacted restored 'clock -7h' 'clock +7h' 'clock +0' new_ca; do
  echo "--- $trouble"; lines=$(wc -l <audit.log)
  $trouble
  tail -n "+$((lines + 1))" audit.log | jq -sc '{answered: map(.responseStatus.code) | unique}'
  ! changed || fail "records changed"
  change; await content
done
kill -INT "${pings[@]}"; wait "${pings[@]}"
for each in ./*.pings; do
  grep -oP 'bytes from .*icmp_seq=\K\d+' "$each" | sort -nu | awk '{ last = $1 } END { print last - NR " of " last " pings lost"; exit last != NR }'
done

kubectl wait --for=condition=Ready fabric,community --all --timeout=10m
kubectl wait --for=condition=SelvedgeReady node --all --timeout=10m
lines=$(wc -l <audit.log); sleep "${IDLE-60}"
tail -n "+$((lines + 1))" audit.log | jq -se 'all(.verb == "list" or .verb == "watch")' >/dev/null || fail "something was written at rest"
watches=$(lab kubectl -- get --raw /metrics | awk '/^apiserver_longrunning_requests.*"communities".*WATCH/ { all += $2 } END { print all }')
[ "$watches" = 1 ] || fail "$watches watches of Communities"
echo "ALL HELD; at rest no write, and one watch of Communities"
