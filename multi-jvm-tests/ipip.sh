#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Tests a cloud agent on Calico's IPIP overlay, on hosts whose kernel lacks IPIP. Runs the lab of examples/calico in an
# emulated Debian 12 and switches the cloud from VXLAN to IPIP while it is running. Requires root.
set -euo pipefail
cd "$(dirname "$0")/.."
. multi-jvm-tests/guest.sh

cp -a examples/calico "$guest/opt/calico"
in_guest <<'END'
to_ipip() { # NODE OVERLAY_ADDRESS PEER_OVERLAY_ADDRESS PEER_HOST_ADDRESS PEER_BLOCK
  on $1 ip -batch - <<<"address add $2/32 dev tunl0
link set tunl0 up
route replace $3/32 via $4 dev tunl0 proto bird onlink
route replace $5 via $4 dev tunl0 proto bird onlink
link del vxlan.calico"
}
modprobe -a ipip tun
lab up -f /opt/calico --timeout 20m
to_ipip cloud1 10.244.9.190 10.244.9.128 10.99.1.3 10.244.9.128/26
to_ipip cloud2 10.244.9.128 10.244.9.190 10.99.1.2 10.244.9.192/26
until on cloud2 ip route show table 223 | grep 'via 10.99.1.2 dev tunl0'; do sleep 1; done
for flow in cloud2{-a,}:10.245.0.2 cloud2-a:192.168.50.11 edge1{-a,}:10.244.9.130 edge1-a:10.99.1.3; do
  echo -n "from ${flow%:*}: "; on ${flow%:*} fping -r8 ${flow#*:}
done
lab status | grep 'clear-text packets: 0'
END
