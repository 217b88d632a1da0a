#!/usr/bin/env bash
# Usage: kernel-esp.sh [bookworm|trixie]
# Tests each kind of path with kernel ESP, for IPv4 and IPv6 pods. Both edges and the connector cloud2 of examples/standby
# boot this Debian release in QEMU.
name=esp && . "$(dirname "$0")/common.sh"
pause=3 manifests=$(mktemp -d)
cp examples/standby/* "$manifests"
sed -i "s/nat: symmetric/nat: true/; /name: \(cloud2\|edge.\), site/s/ }/, host: qemu, release: ${1-bookworm} }/" "$manifests/lab.yaml"
sed -i '/clusterCIDRs/s|]|, "fd00:244::/48"]|' "$manifests/fabric.yaml"
sed -i -E 's|10\.244\.([0-9]+)\.0/24|&, "fd00:244:0:\1::/64"|' "$manifests/nodes.yaml"
lab up -f "$manifests" --timeout 10m
rm -r "$manifests"

on() { lab exec "$1" -- "${@:2}"; }
reports() { [[ $(status "$1") =~ $2 ]]; }
pods_talk() { on edge1-a sh -c 'ping -qc1 -M do -s 1310 10.244.2.2 && ping -qc1 -M do -s 1232 fd00:244:0:2::2' >/dev/null; }
has_path() { reports edge1 "\"peer\":\"edge2\",\"state\":\"up\",$1" && reports edge2 "\"peer\":\"edge1\",\"state\":\"up\",$1" && pods_talk; }
await_path() { await has_path "$1"; step "the pods are connected: $1"; }
routes_edges_through() { for pod in 10.244.{1,2}.2; do [[ $(on cloud2 ip route show table 219 match $pod) =~ dev\ $1 ]] || return; done; }
has_no_workers() { [[ ! $(on cloud2 ip link) =~ ipsec[1-8] ]]; }
change_fabric() { sed "$1" "$root/intent/fabric.yaml" >"$root/fabric.yaml" && lab apply -f "$root/fabric.yaml" --timeout 5m >/dev/null; }
cut() { lab cut "$@" >/dev/null; }
heal() { lab heal "$@" >/dev/null; }

for node in cloud2 edge1 edge2; do await reports $node '"esp":"kernel"'; done
await_path '"path":"direct"'
cut edge1 edge2; cut cloud2; await_path '"path":"relay","relay":"cloud1"'
heal cloud2; cut cloud1;     await_path '"path":"relay","relay":"cloud2"'

heal cloud1; cut edge1 cloud1; cut edge2 cloud2
await reports edge1 '"active":\["cloud2"\]'; await reports edge2 '"active":\["cloud1"\]'
step "each edge has another connector"; await_path '"path":"relay"'

heal; change_fabric '$a\  connectorWorkers: true\n  connectorTCPPort: 443'
cut edge1 edge2; cut edge1 cloud1; cut edge2 cloud1
await routes_edges_through 'ipsec[1-8]'
step "cloud2 uses IKE workers"; await_path '"path":"relay","relay":"cloud2"'

on box-home nft 'table inet strict { chain each { type filter hook forward priority -10; meta l4proto udp drop; }; }'
await reports edge1 '"transport":"tcp"'
step "edge1 uses TCP"; await_path '"path":"relay","relay":"cloud2"'
on box-home nft delete table inet strict

change_fabric /connectorWorkers/d
await has_no_workers; await routes_edges_through ipsec0
uses_udp() { reports edge1 '"peer":"cloud2","state":"up"' && ! reports edge1 '"transport":"tcp"'; }
heal; await uses_udp

on edge2 sh -c 'echo selvedge.node.ipsec.backend = userspace >>/etc/selvedge/node.conf && systemctl restart selvedge'
await reports edge2 '"esp":"userspace"'
step "edge2 uses userspace ESP"; await_path '"path":"direct"'
[ -z "$(on edge2 ip xfrm state)" ] || fail "edge2 still has SAs in the kernel"
[[ $(lab status) = *'clear-text packets: 0'* ]] || fail "$(lab status)"
step "ALL CHECKS PASSED"
