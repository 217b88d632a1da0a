#!/usr/bin/env bash
# Tests upgrades from the previous release. A fabric created by that release is upgraded to this build and downgraded
# again, node by node on the same files, once edges first and once cloud first. No ping may be lost, no tunnel may be
# renegotiated, and changes must propagate while versions are mixed. Takes about five minutes, plus building the release.
name=upgrade && . "$(dirname "$0")/common.sh"
previous="$(build_of "$(<deploy/former-release)")" edges=(edge1 edge2 edge3 edge4)
tunnels() { for each in cloud1 "${edges[@]}"; do status "$each" | jq -c '.tunnels[] | [.peer, .ikeIds, .childIds]'; done; }
enforcing() { for each in "$@"; do [ "$(status "$each" | jq -r .networkPolicy.state)" = enforcing ] || return; done; }

switch_build() { # BUILD NODE...
  for node in "${@:2}"; do
    lab kill "$node" >/dev/null && "$1/selvedge" lab --lab $name start "$node" >/dev/null
    grep -qsaF "$1/target/dist/edge.jar" $(ip netns pids "selv-$name-$node" | sed 's|.*|/proc/&/cmdline|') || fail "$node is not running the build in $1"
    await healthy cloud1 "${edges[@]}"
  done
  step "$([ "$1" = "$previous" ] && echo "the previous release" || echo "this build") runs ${*:2}"
}

changes=0
change() { # checks that a record signed by one version is applied by the other
  local address=10.96.0.$((100 + ++changes))
  printf '%s\n' "{ apiVersion: v1, kind: Service, metadata: { name: s$changes }, spec: { clusterIP: $address, ports: [{ port: 80 }] } }" >"$root/intent/s$changes.yaml"
  for node in "${edges[@]}"; do
    await eval '[ "$(on $node-a dig +short +tries=1 @169.254.25.10 s$changes.default.svc.cluster.local)" = $address ]'
    await eval '[ "$(status $node | jq .outbox.depth)" = 0 ]' # checks that each version reads the other's reports
  done
}

"$previous/selvedge" lab --lab $name up -f examples/demo >/dev/null
await no_relay
before="$(tunnels)"
ping_from edge1-a edge2-a; ping_from edge1-a cloud1-a; ping_from edge3-a edge4-a; ping_from cloud1-a edge4-a
for order in "edge1 edge3,edge2 edge4,cloud1" "cloud1,edge2 edge4,edge1 edge3"; do
  IFS=, read -ra groups <<<"$order"
  for build in "$PWD" "$previous"; do
    for group in "${groups[@]}"; do switch_build "$build" $group; change; done
    # The pings must also survive the activation of the port filter, which starts a few seconds after the upgrade.
    [ "$build" = "$previous" ] || await enforcing cloud1 "${edges[@]}"
  done
done
assert_no_ping_lost
[ "$(tunnels)" = "$before" ] || fail "a tunnel was renegotiated"
[[ "$(lab status)" = *"clear-text packets: 0"* ]] || fail "packets were sent unencrypted"
step "ALL CHECKS PASSED: 20 restarts, $changes changes"
