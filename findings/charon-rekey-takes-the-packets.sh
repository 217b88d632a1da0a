#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: Of two tunnels with equal traffic selectors, the one that was rekeyed last gets the traffic.
#
# With ESP in userspace, an hourly rekey of the tunnel to a standby gateway therefore moves all traffic to that
# gateway, without any notification. Here the first tunnel goes to 192.0.2.2 and the second to 192.0.2.3.
#
# > both stand      packets go to 192.0.2.3
# > first rekeyed   packets go to 192.0.2.2
# > second rekeyed  packets go to 192.0.2.3
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon,strongswan-swanctl}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
mount -t tmpfs tmpfs /run && ip netns add gateway
ip link add here type veth peer name there netns gateway
ip -batch - <<<$'link set here up\naddress add 192.0.2.1/24 dev here\naddress add 10.1.0.1/32 dev here'
ip -n gateway -batch - <<<$'link set there up\naddress add 192.0.2.2/24 dev there\naddress add 192.0.2.3/24 dev there\naddress add 10.2.0.1/32 dev there'
connection() { # name, from, to, own prefix, other prefix
  printf '%s\n' "$1 {" "local_addrs = $2" "remote_addrs = $3" 'encap = yes' 'mobike = no' 'proposals = aes128gcm16-prfsha256-ecp256' \
    'local {' 'auth = psk' '}' 'remote {' 'auth = psk' '}' 'children {' "$1 {" "local_ts = $4" "remote_ts = $5" 'esp_proposals = aes128gcm16' '}}}'
}
start() { # name, its connections, what enters its namespace
  printf '%s\n' 'swanctl {' 'load = random' '}' 'charon {' 'load = random nonce openssl kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
    "plugins { vici { socket = unix://$PWD/$1 } }" '}' >"$1.conf"
  printf '%s\n' 'connections {' "$2" '}' 'secrets {' 'ike {' 'secret = of-this-test' '}}' >"$1.swanctl"
  STRONGSWAN_CONF=$1.conf "${@:3}" charon-systemd &>"$1.log" &
  until [ -S "$1" ]; do sleep 0.1; done
  ask "$1" --load-all --file "$PWD/$1.swanctl" >/dev/null
}
ask() { STRONGSWAN_CONF=$1.conf swanctl "${@:2}" --uri "unix://$PWD/$1" 2>/dev/null; }
start gateway "$(connection one 192.0.2.2 192.0.2.1 10.2.0.0/16 10.1.0.0/16; connection two 192.0.2.3 192.0.2.1 10.2.0.0/16 10.1.0.0/16)" ip netns exec gateway
start node "$(connection first 192.0.2.1 192.0.2.2 10.1.0.0/16 10.2.0.0/16; connection second 192.0.2.1 192.0.2.3 10.1.0.0/16 10.2.0.0/16)" env
tell() {
  sleep 1 && echo >/dev/udp/10.2.0.1/9 && sleep 1
  printf '%-15s packets go to %s\n' "$1" "$(ask node --list-sas | awk '$1 == "remote" && /@/ { at = $2 } $1 == "out" && $5 > 0 && !seen[$2]++ { print $2, at }' |
    grep -vxFf counted | tee -a counted | cut -d"'" -f2)"
}
echo none >counted
for each in first second; do ask node --initiate --child $each >/dev/null; done
tell 'both stand'
for each in first second; do ask node --rekey --child $each >/dev/null && tell "$each rekeyed"; done
END
diff <(sed -n 's/^# > //p' "$self") seen
