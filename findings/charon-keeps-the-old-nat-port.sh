#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: An initiator behind NAT answers dead peer detection from its peer's new NAT port, but keeps
# sending ESP to the old port.
#
# Neither end deletes the tunnel, which works in one direction only. A new tunnel hides this, because the
# initiator adopts the source of the request with message ID 1. Reauthentication by the peer repairs the tunnel.
#
# > established      sends to 3001, ping passes
# > new tunnel       sends to 3002, ping passes
# > older tunnel     sends to 3002, ping fails
# > reauthenticated  sends to 3003, ping passes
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

def daemon(here, there, **settings):
    control = socket.socket(socket.AF_UNIX)
    control.connect(f"{here}.vici")
    session = vici.Session(control)
    session.load_shared({"id": "key", "type": "IKE", "data": "example"})
    session.load_conn({"pair": {
        "version": 2, "mobike": "no", "dpd_delay": "1s", "local": {"auth": "psk"}, "remote": {"auth": "psk"},
        "children": {"net": {"local_ts": [f"10.{here}.0.1"], "remote_ts": [f"10.{there}.0.1"]}}, **settings}})
    return session

def nat(n, port):  # A stateless translation of the daemon's port, which accepts any sender.
    subprocess.run(f"ip netns exec n{n} nft -f -", shell=True, check=True, text=True, input=f"""flush ruleset
      table ip t {{ chain o {{ type filter hook output priority 0; udp sport 4500 udp sport set {port}; }}
        chain i {{ type filter hook input priority 0; udp dport != {port} drop; udp dport {port} udp dport set 4500; }}; }}""")

def tell(when, seconds):
    time.sleep(seconds)
    lost = subprocess.run("ip netns exec n1 ping -c1 -W1 -I 10.1.0.1 10.2.0.1".split(), capture_output=True).returncode
    port = list(one.list_sas())[-1]["pair"]["remote-port"].decode()
    print(f"{when:16} sends to {port}, ping {'fails' if lost else 'passes'}")
nat(1, 2001), nat(2, 3001)
one = daemon(1, 2, remote_addrs=["10.9.0.2"], remote_port=3001, local_port=4500, dpd_delay="0s")
two = daemon(2, 1)
list(one.initiate({"child": "net"}))
tell("established", 0)
nat(2, 3002), tell("new tunnel", 6)
nat(2, 3003), tell("older tunnel", 10)  # Without answers, the peer would give up after 3 s.
two.rekey({"ike": "pair", "reauth": "yes"})
tell("reauthenticated", 2)
END

# Two daemons in separate namespaces, with the temporary directory overlaid on /usr and ESP in userspace.
unshare --mount --net --pid --fork --kill-child bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
mount -t tmpfs tmpfs /run
ip netns add n1 && ip netns add n2 && ip -n n1 link add wan type veth peer wan netns n2
for n in 1 2; do
  printf '%s\n' 'link set lo up' 'link set wan up' "address add 10.9.0.$n/24 dev wan" \
    "address add 10.$n.0.1/32 dev lo" | ip -n n$n -batch -
  printf '%s\n' 'charon {' 'make_before_break = yes' 'retransmit_timeout = 1' 'retransmit_tries = 1' \
    'load = random nonce openssl kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
    "plugins { vici { socket = unix://$PWD/$n.vici } }" '}' >$n.conf
  STRONGSWAN_CONF=$n.conf ip netns exec n$n charon-systemd &>$n.log &
  until [ -S $n.vici ]; do sleep 0.1; done
done
python3 tunnel.py
END
diff <(sed -n 's/^# > //p' "$self") seen
