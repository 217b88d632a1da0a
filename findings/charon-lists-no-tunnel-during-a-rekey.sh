#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: While an IKE SA is rekeyed, a listing of the SAs can omit its CHILD_SA.
#
# The CHILD_SA stays installed, and only moves from the old IKE SA to the new one.
# A program that derives routes or alerts from one listing therefore takes a working tunnel for a lost one.
#
# > a listing had no CHILD_SA
# > the next listing has the same CHILD_SA as before
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon,strongswan-swanctl}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done
python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --target . vici==6.0.3
cat >watch.py <<'END'
import socket, vici
connection = socket.socket(socket.AF_UNIX)
connection.connect("node")
session = vici.Session(connection)
def listing():
    sas = [each["test"] for each in session.list_sas()]
    return [sa["uniqueid"] for sa in sas], [child["spi-in"] for sa in sas for child in sa["child-sas"].values()]
_, first = listing()
for _ in range(2000):
    sas, children = old = listing()
    session.rekey({"ike": "test"})
    while children and (len(sas) != 1 or sas == old[0]):
        sas, children = listing()
    if not children:
        print("a listing had no CHILD_SA")
        print("the next listing has", "the same" if listing()[1] == first else "another", "CHILD_SA as before")
        break
END

unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
mount -t tmpfs tmpfs /run && ip netns add gateway
ip link add here type veth peer name there netns gateway
ip -batch - <<<$'link set here up\naddress add 192.0.2.1/24 dev here\naddress add 10.0.0.1/32 dev here'
ip -n gateway -batch - <<<$'link set there up\naddress add 192.0.2.2/24 dev there\naddress add 10.0.0.2/32 dev there'
ask() { STRONGSWAN_CONF=$1.conf swanctl "${@:2}" --uri "unix://$PWD/$1" &>/dev/null; }
start() { # name, own number, the peer's number, what enters its namespace
  printf '%s\n' 'swanctl {' 'load = random' '}' 'charon {' 'load = random nonce openssl kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
    "plugins { vici { socket = unix://$PWD/$1 } }" '}' >"$1.conf"
  printf '%s\n' 'connections { test {' "remote_addrs = 192.0.2.$3" 'encap = yes' 'proposals = aes128gcm16-prfsha256-ecp256' \
    'local {' 'auth = psk' '}' 'remote {' 'auth = psk' '}' 'children { test {' "local_ts = 10.0.0.$2" "remote_ts = 10.0.0.$3" \
    'esp_proposals = aes128gcm16' '}}}}' 'secrets { ike {' 'secret = of-this-test' '}}' >"$1.swanctl"
  STRONGSWAN_CONF=$1.conf "${@:4}" charon-systemd &>"$1.log" &
  until [ -S "$1" ]; do sleep 0.1; done
  ask "$1" --load-all --file "$PWD/$1.swanctl"
}
start gateway 2 1 ip netns exec gateway
start node 1 2 env
ask node --initiate --child test
timeout 120 python3 watch.py
END
diff <(sed -n 's/^# > //p' "$self") seen
