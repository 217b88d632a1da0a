#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Flannel 0.27.4: A node masquerades the packets that it routes between the pods of two other nodes.
#
# --ip-masq is meant for traffic that leaves the pod network. Its rules exempt only traffic from or to the
# node's own subnet, so a gateway node hides one pod's address from the other. Needs root and Go, and uses etcd
# 3.4.23.
#
# > -s 10.244.5.0/24 -d 10.244.0.0/16 -j RETURN
# > -s 10.244.0.0/16 -d 10.244.5.0/24 -j RETURN
# > -s 10.244.0.0/16 ! -d 224.0.0.0/4 -j MASQUERADE --random-fully
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
GOBIN=$folder GOMODCACHE=$folder/modules GOCACHE=$folder/cache GOFLAGS=-modcacherw \
  go install github.com/flannel-io/flannel@v0.27.4 2>go.log || { tail go.log; exit 1; }
apt-get download -qq etcd-{server,client} 2>/dev/null
for each in etcd-{server,client}_3.4.23*.deb; do dpkg-deb -x "$each" .; done

timeout 120 unshare --net --pid --fork --kill-child bash -e >seen <<'END'
ip link set lo up
ip link add uplink up type bridge
ip address add 192.0.2.1/24 dev uplink
usr/bin/etcd >/dev/null 2>&1 &
until usr/bin/etcdctl put /coreos.com/network/config >/dev/null 2>&1 \
  '{"Network": "10.244.0.0/16", "SubnetMin": "10.244.5.0", "SubnetMax": "10.244.5.0", "Backend": {"Type": "host-gw"}}'; do :; done
./flannel --ip-masq --iface uplink --subnet-file subnet.env >/dev/null 2>&1 &
until iptables -t nat -S | grep -q MASQUERADE; do sleep 0.2; done
iptables -t nat -S | sed -n 's/ -m comment --comment "[^"]*"//; s/^-A FLANNEL-POSTRTG -s/-s/p'
END
diff <(sed -n 's/^# > //p' "$self") seen
