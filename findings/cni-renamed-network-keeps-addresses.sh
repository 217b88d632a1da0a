#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# CNI plugins 1.1.1: After a network is renamed, deleting its pods succeeds but frees no address.
#
# host-local stores leases under the network name, and deleting a missing lease succeeds. Here a network with
# one address is renamed while pod a exists, and the pod is then deleted. When the old name is restored, the
# address is still allocated until its lease file is removed manually.
#
# > ADD a to blue: exit 0 10.1.0.2/30
# > DEL a from green: exit 0
# > ADD b to blue: exit 1 no IP addresses available
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download containernetworking-plugins=1.1.1*
dpkg -x containernetworking-plugins_*.deb .

ipam() { # COMMAND POD to|from NETWORK
  local answer code=0
  answer=$(
    CNI_COMMAND=$1 CNI_CONTAINERID=$2 CNI_NETNS=/run/netns/$2 CNI_IFNAME=eth0 CNI_PATH=usr/lib/cni \
      usr/lib/cni/host-local <<END
{ "cniVersion": "1.0.0", "name": "$4", "ipam": { "type": "host-local",
  "dataDir": "$folder/given", "ranges": [[{ "subnet": "10.1.0.0/30" }]] } }
END
  ) || code=$?
  echo "$1 $2 $3 $4: exit $code" $(grep -oE '10[.0-9]+/30|no IP addresses available' <<<"$answer")
}

{ ipam ADD a to blue && ipam DEL a from green && ipam ADD b to blue; } |
  diff <(sed -n 's/^# > //p' "$self") -
