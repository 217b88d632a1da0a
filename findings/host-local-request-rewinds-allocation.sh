#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# CNI plugins 1.1.1: A request for a specific address moves host-local's round-robin position back to that address.
#
# host-local allocates addresses in order, so a released address normally stays unused until the range wraps around.
# After one container has asked for its earlier address, the next container gets an address that was just released.
#
# > without a request: 10.1.0.4/24
# > after a request for 10.1.0.2: 10.1.0.3/24
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download containernetworking-plugins=1.1.1*
dpkg -x containernetworking-plugins_*.deb .

ipam() { # COMMAND CONTAINER [CNI_ARGS]
  CNI_COMMAND=$1 CNI_CONTAINERID=$2 CNI_ARGS=${3-} CNI_NETNS=/unused CNI_IFNAME=eth0 CNI_PATH=$PWD usr/lib/cni/host-local \
    <<<"{\"cniVersion\": \"0.4.0\", \"name\": \"$network\", \"ipam\": {\"dataDir\": \"$PWD/leases\", \"subnet\": \"10.1.0.0/24\"}}"
}
for network in plain requested; do
  { ipam ADD a && ipam ADD b && ipam DEL a && ipam DEL b; } >/dev/null
  label='without a request'
  [ $network = plain ] || { ipam ADD a IP=10.1.0.2 >/dev/null && label='after a request for 10.1.0.2'; }
  echo "$label: $(ipam ADD c | grep -oP '"address": "\K[^"]+')"
done >seen
diff <(sed -n 's/^# > //p' "$self") seen
