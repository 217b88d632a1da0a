#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# CNI plugins 1.1.1: The bridge plugin rejects a pod as soon as host-local allocates from a second IPv4 range.
#
# host-local accepts several ranges so that a node can get more addresses. However, the bridge plugin allows
# only one IPv4 gateway address per bridge, so pods start only until the first range is full.
#
# > pod a: 10.1.0.2/30
# > pod b: failed to set bridge addr: "cni0" already has an IP address different from 10.2.0.1/24
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download containernetworking-plugins=1.1.1*
dpkg -x containernetworking-plugins_*.deb .

cat >network.json <<END
{"cniVersion": "0.4.0", "name": "pods", "type": "bridge", "bridge": "cni0", "isGateway": true,
 "ipam": {"type": "host-local", "dataDir": "$PWD/leases",
          "ranges": [[{"subnet": "10.1.0.0/30"}, {"subnet": "10.2.0.0/24"}]]}}
END
unshare --mount --net bash -euo pipefail >seen <<'END'
for pod in a b; do
  touch $pod && unshare --net=$pod true
  { CNI_COMMAND=ADD CNI_CONTAINERID=$pod CNI_NETNS=$PWD/$pod CNI_IFNAME=eth0 CNI_PATH=$PWD/usr/lib/cni usr/lib/cni/bridge <network.json || true; } |
    python3 -c 'import json, sys; said = json.load(sys.stdin); print(sys.argv[1], said.get("msg") or said["ips"][0]["address"])' "pod $pod:"
done
END
diff <(sed -n 's/^# > //p' "$self") seen
