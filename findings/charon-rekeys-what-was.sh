#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: A subnet that is added to a connection does not reach the established tunnel, even after a
# rekey.
#
# Both ends reload the connection with an additional subnet and list it. However, a rekey negotiates the
# selectors of the existing CHILD_SA again. Only a newly established tunnel has both subnets.
#
# > begun        10.2.0.0/24
# > configured   10.2.0.0/24 10.3.0.0/24
# > rekeyed      10.2.0.0/24
# > begun anew   10.2.0.0/24 10.3.0.0/24
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m pip install -q --root-user-action=ignore --no-deps --target=. vici==6.0.3
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

cat >tunnel.py <<'END'
import socket, time, vici

def daemon(number):
    control = socket.socket(socket.AF_UNIX)
    control.connect(f"{number}.vici")
    session = vici.Session(control)
    session.load_shared({"id": "key", "type": "IKE", "data": "example"})
    return session

def load(end, here, there, local, remote):
    end.load_conn({"pair": {
        "version": 2, "local": {"auth": "psk"}, "remote": {"auth": "psk"},
        "local_addrs": [f"10.9.0.{here}"], "local_port": f"{here}501",
        "remote_addrs": [f"10.9.0.{there}"], "remote_port": f"{there}501",
        "children": {"net": {"local_ts": local, "remote_ts": remote}}}})

def configure(subnets):
    load(one, 1, 2, ["10.1.0.0/24"], subnets)
    load(two, 2, 1, subnets, ["10.1.0.0/24"])

def tunnel():
    children = next(one.list_sas())["pair"]["child-sas"].values()
    return next((child for child in children if child["state"] == b"INSTALLED"), None)

def tell(when, child):
    print(f"{when:12}", *(subnet.decode() for subnet in child["remote-ts"]))
one, two = daemon(1), daemon(2)
configure(["10.2.0.0/24"])
list(one.initiate({"child": "net"}))
tell("begun", first := tunnel())
configure(["10.2.0.0/24", "10.3.0.0/24"])
tell("configured", next(one.list_conns())["pair"]["children"]["net"])
one.rekey({"child": "net"})
while not (second := tunnel()) or second["uniqueid"] == first["uniqueid"]:
    time.sleep(0.1)
tell("rekeyed", second)
list(one.terminate({"ike": "pair"}))
list(one.initiate({"child": "net"}))
tell("begun anew", tunnel())
END

# Two daemons in separate namespaces, with the temporary directory overlaid on /usr and ESP in userspace.
unshare --mount --net --pid --fork --kill-child bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
ip link set lo up
for address in 10.9.0.{1,2} 10.{1,2,3}.0.1; do ip address add $address/32 dev lo; done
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
