#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: The daemon does not restore deleted routes until an address is added to the tunnel device.
#
# A tunnel with ESP in userspace stays established without its route indefinitely. Adding any unrelated address
# to the tunnel device, and removing it immediately, restores the route.
#
# > begun            10.2.0.0/24
# > flushed, 5 s on
# > an address came  10.2.0.0/24
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m pip install -q --root-user-action=ignore --no-deps --target=. vici==6.0.3
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

cat >tunnel.py <<'END'
import socket, subprocess, time, vici

def end(here, there):
    control = socket.socket(socket.AF_UNIX)
    control.connect(f"{here}.vici")
    session = vici.Session(control)
    session.load_shared({"id": "key", "type": "IKE", "data": "example"})
    session.load_conn({"pair": {
        "version": 2, "local": {"auth": "psk"}, "remote": {"auth": "psk"},
        "local_addrs": [f"10.9.0.{here}"], "local_port": f"{here}501",
        "remote_addrs": [f"10.9.0.{there}"], "remote_port": f"{there}501",
        "children": {"net": {"local_ts": [f"10.{here}.0.0/24"], "remote_ts": [f"10.{there}.0.0/24"]}}}})
    return session

def ip(words):
    return subprocess.run(["ip", *words.split()], check=True, capture_output=True, text=True).stdout

def tell(when):
    for _ in range(50):
        if routes := ip("route show table 220 dev ipsec0").split()[:1]:
            break
        time.sleep(0.1)
    print(f"{when:16} {' '.join(routes)}".strip())

one, two = end(1, 2), end(2, 1)
list(one.initiate({"child": "net"}))
tell("begun")
ip("route flush table 220 dev ipsec0")
tell("flushed, 5 s on")
ip("address add 192.0.2.1/32 dev ipsec0")
ip("address del 192.0.2.1/32 dev ipsec0")
tell("an address came")
END

# Two daemons in separate namespaces, with the temporary directory overlaid on /usr and ESP in userspace.
unshare --mount --net --pid --fork --kill-child bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
ip link set lo up
for address in 10.9.0.{1,2} 10.{1,2}.0.1; do ip address add $address/32 dev lo; done
for n in 1 2; do
  printf '%s\n' 'charon {' "port = ${n}500" "port_nat_t = ${n}501" \
    'load = random nonce openssl kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
    "plugins { vici { socket = unix://$PWD/$n.vici } }" '}' >$n.conf
  STRONGSWAN_CONF=$n.conf charon-systemd &>$n.log &
  until [ -S $n.vici ]; do sleep 0.1; done
done
python3 tunnel.py
END
diff <(sed -n 's/^# > //p' "$self") seen
