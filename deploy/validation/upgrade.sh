#!/usr/bin/env bash
# Tests an upgrade from the baseline, which is the last commit that changed multi-jvm-tests/frozen/BASELINE.
# The baseline creates three clusters. Their nodes then switch to this build and back on the same files, while nodes and
# clusters of each version join the other version. Takes about ten minutes. Exits with 77 if Git lacks the baseline.
cd "$(dirname "$0")/../.." || exit
frozen=multi-jvm-tests/frozen
baseline="$(git log -1 --format=%H -- $frozen/BASELINE 2>/dev/null)"
# The oldest commit of a shallow clone appears to add every file.
if [ -z "$baseline" ] || grep -qsx "$baseline" "$(git rev-parse --git-path shallow)"; then
  echo "the baseline is not in this checkout's history; use a Git clone, and run 'git fetch --unshallow' if it is shallow"
  exit 77
fi
name=upgrade && . deploy/validation/common.sh
git diff --stat --exit-code "$baseline" -- $frozen || fail "$frozen may change only together with BASELINE; see docs/contributing/release.md"
old="$(build_of "$baseline")" new=$PWD
host=$root/cluster-beijing nodes=({beijing,shanghai}-{cloud1,edge1} suzhou-cloud1) pods=(bj-cloud bj-edge)

# In this script, a node or pod is named CLUSTER-NAME.
status() { echo status | socat -t5 - "UNIX-CONNECT:$root/cluster-${1%%-*}/nodes/${1#*-}/data/node.sock"; }
run() { "$1/selvedge" "${@:3}" --lab "$name-${2%%-*}"; } # BUILD CLUSTER ARGUMENT...
label() { [ "$1" = "$old" ] && echo "the baseline" || echo "this build"; }
reaches() { on "$1" fping -q -r0 "$(address "$2")"; }
resolves() { [ "$(on "beijing-$1" dig +short +tries=1 @169.254.25.10 "s$changes.default.svc.cluster.local")" = "10.96.0.$((100 + changes))" ]; }
knows_host_cidr() { [[ "$(on "$1" nft list ruleset)" = *10.244.0.0/1[56]* ]]; }
is() { [ "$(status "$1" | jq -r "$2")" = "$3" ]; } # NODE FILTER VALUE
require_build() { grep -qsaF "$1/target/dist/edge.jar" $(ip netns pids "selv-$name-$2" | sed 's|.*|/proc/&/cmdline|') || fail "$2 does not run $(label "$1")"; }

switch_to() { # BUILD NODE...
  local node
  for node in "${@:2}"; do
    run "$1" "$node" lab kill "${node#*-}" >/dev/null
    run "$1" "$node" lab start "${node#*-}" >/dev/null
    require_build "$1" "$node"
    await healthy "${nodes[@]}"
  done
  step "$(label "$1") runs ${*:2}"
}

changes=0
check_change() { # checks that each version reads the other's records, reports and diagnostic replies
  local pod node
  echo "{ apiVersion: v1, kind: Service, metadata: { name: s$((++changes)) }, spec: { clusterIP: 10.96.0.$((100 + changes)), ports: [{ port: 80 }] } }" >"$host/intent/s$changes.yaml"
  for pod in "${pods[@]}"; do await resolves "$pod"; done
  for node in "${nodes[@]}"; do
    await is "$node" .outbox.depth 0
    [[ $node != beijing-* ]] || await is "$node" .networkPolicy.state enforcing
    is "$node" '[.rejections | keys[] | select(test("malformed|signature"; "i"))] | length' 0 || fail "$node rejected messages: $(status "$node" | jq -c .rejections)"
  done
  await reaches shanghai-sh-edge beijing-bj-cloud
  await reaches shanghai-sh-edge beijing-bj-edge
  await eval 'run "$new" beijing doctor >"$root/doctor.txt"'
}

join_cluster() { # BUILD CLUSTER HOST_BUILD
  local token
  token="$(run "$3" beijing cluster invite "$2" -o json | jq -r .token)"
  on "$2-cloud1" "$1/selvedge" cluster join "$token" --lab "$name-$2" >/dev/null
  await knows_host_cidr "$2-cloud1" # Until then, the host cluster's pods are addresses on the Internet.
  step "$2 joined with $(label "$1")"
}

add_edge() { # BUILD NODE
  run "$1" beijing lab add "$2" --site store --community store --timeout 200s >/dev/null
  nodes+=("beijing-$2") pods+=("$2-a")
  step "$2 joined with $(label "$1")"
}

"$new/selvedge" build >/dev/null
"$old/selvedge" lab --lab $name up -f "$old/examples/multi-cluster" --no-join --timeout 200s >/dev/null
sed -i 's/, suzhou.connector//' "$host/intent/communities.yaml" # 'doctor' reports a member whose cluster has not joined.
cat >"$host/intent/upgrade.yaml" <<END
{ apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: store }, spec: { members: [beijing.edge1] } }
---
{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: open }, spec: { podSelector: {}, ingress: [{}] } }
END
step "the baseline, commit ${baseline:0:8}, runs all nodes"

switch_to "$new" shanghai-edge1 shanghai-cloud1
join_cluster "$new" shanghai "$old"
add_edge "$new" edge2
check_change

switch_to "$new" beijing-cloud1
join_cluster "$old" suzhou "$new"
cp "$old/examples/multi-cluster/beijing/communities.yaml" "$host/intent"
await reaches suzhou-sz-cloud beijing-bj-cloud
add_edge "$old" edge3
check_change

run "$new" beijing lab cut edge3 >/dev/null # so that the node cannot fetch its records again
run "$new" beijing lab reboot edge3 >/dev/null
await resolves edge3-a
require_build "$new" beijing-edge3
run "$new" beijing lab heal >/dev/null
await healthy "${nodes[@]}"
step "this build booted edge3 offline from the files of the baseline"

ping_from beijing-bj-edge beijing-bj-cloud; ping_from beijing-edge2-a beijing-bj-edge
switch_to "$new" beijing-edge1; check_change
switch_to "$old" beijing-cloud1 beijing-edge1 beijing-edge2; check_change
assert_no_ping_lost

config=--config=$host/nodes/cloud1/node.conf
"$old/selvedge" authority export "$config" "$root/backup.gz" >/dev/null
run "$old" beijing lab kill cloud1 >/dev/null
rm "$host"/nodes/cloud1/authority/journal/*
"$new/selvedge" authority import "$config" "$root/backup.gz" >/dev/null
run "$new" beijing lab start cloud1 >/dev/null
await healthy "${nodes[@]}"; check_change
step "this build restored a backup of the baseline"

! grep -E ' (WARN|ERROR) .*(corrupt|damaged|failed to read|eserializ)' "$root"/cluster-*/nodes/*/node.log || fail "a node could not read a file or message"
[[ "$(lab status)" = *"clear-text packets: 0"* ]] || fail "packets were sent unencrypted"
step "ALL CHECKS PASSED"
