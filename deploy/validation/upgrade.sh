#!/usr/bin/env bash
# The former release beside this one (O8). A fabric that it has begun is rolled to this build and back, node by node and
# on the same files, in both orders: so each of cloud and edge meets each in either release. No ping may be lost and no
# tunnel negotiated anew, and a change has to arrive while they differ. Some five minutes, and the former's build.
name=upgrade && . "$(dirname "$0")/common.sh"
former="$(build_of "$(<deploy/former-release)")" edges=(edge1 edge2 edge3 edge4)
tunnels() { for each in cloud1 "${edges[@]}"; do status "$each" | jq -c '.tunnels[] | [.peer, .ikeIds, .childIds]'; done; }

roll() { # to which build, nodes
  for node in "${@:2}"; do
    lab kill "$node" >/dev/null && "$1/selvedge" lab --lab $name start "$node" >/dev/null
    grep -qsaF "$1/target/dist/edge.jar" $(ip netns pids "selv-$name-$node" | sed 's|.*|/proc/&/cmdline|') || fail "$node is not of $1"
    await carries cloud1 "${edges[@]}"
  done
  step "$([ "$1" = "$former" ] && echo "the former release" || echo "this build") runs ${*:2}"
}

changes=0
change() { # signed by the one, and obeyed by the other
  local address=10.96.0.$((100 + ++changes))
  printf '%s\n' "{ apiVersion: v1, kind: Service, metadata: { name: s$changes }, spec: { clusterIP: $address, ports: [{ port: 80 }] } }" >"$root/intent/s$changes.yaml"
  for node in "${edges[@]}"; do
    await eval '[ "$(on $node-a dig +short +tries=1 @169.254.25.10 s$changes.default.svc.cluster.local)" = $address ]'
    await eval '[ "$(status $node | jq .outbox.depth)" = 0 ]' # the one reads what the other journaled
  done
}

"$former/selvedge" lab --lab $name up -f examples/demo >/dev/null
await direct
before="$(tunnels)"
ping_from edge1-a edge2-a; ping_from edge1-a cloud1-a; ping_from edge3-a edge4-a; ping_from cloud1-a edge4-a
for order in "edge1 edge3,edge2 edge4,cloud1" "cloud1,edge2 edge4,edge1 edge3"; do
  IFS=, read -ra groups <<<"$order"
  for build in "$PWD" "$former"; do
    for group in "${groups[@]}"; do roll "$build" $group; change; done
  done
done
none_lost
[ "$(tunnels)" = "$before" ] || fail "a tunnel was negotiated anew"
[[ "$(lab status)" = *"clear-text packets: 0"* ]] || fail "packets in clear"
step "ALL HELD: 20 restarts, $changes changes"
