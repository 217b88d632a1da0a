#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: Loading a connection takes longer with every raw public key that the daemon already has.
#
# The daemon compares each key with all loaded keys, so a gateway with thousands of peers needs minutes to load its
# configuration. Connections that differ only in their identities load in constant time. The script compares the
# daemon's CPU time for the first and the last 500 of 3,000 connections.
#
# > without keys: the last connections cost less than twice as much as the first
# > with keys: the last connections cost more than twice as much as the first
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m pip install -q --root-user-action=ignore --no-deps --target=. vici==6.0.3 ecdsa==0.19.1 six==1.17.0
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

cat >keys.py <<'END'
import glob, socket, sys, ecdsa, vici

control = socket.socket(socket.AF_UNIX)
control.connect("control")
daemon = vici.Session(control)

def cpu_time():
    return sum(int(open(task).read().split()[0]) for task in glob.glob(f"/proc/{sys.argv[1]}/task/*/schedstat"))

for name in "without", "with":
    times = []
    for i in range(3000):
        if i % 500 == 0:
            times.append(cpu_time())
        remote = {"auth": "pubkey", "id": f"peer{i}.example"}
        if name == "with":
            remote["pubkeys"] = [ecdsa.SigningKey.generate(ecdsa.NIST256p).verifying_key.to_pem()]
        daemon.load_conn({f"{name}{i}": {"version": 2, "local": {"auth": "pubkey"}, "remote": remote}})
    ratio = (cpu_time() - times[-1]) / (times[1] - times[0])
    print(f"{name} keys: {ratio:.1f} times", file=sys.stderr)
    print(f"{name} keys: the last connections cost {'more' if ratio > 2 else 'less'} than twice as much as the first")
END

# Runs in separate namespaces, with the temporary directory overlaid on /usr.
unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
printf '%s\n' 'charon {' \
  'load = random nonce openssl pem pkcs1 pubkey kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
  "plugins { vici { socket = unix://$PWD/control } }" '}' >conf
STRONGSWAN_CONF=conf charon-systemd &>log &
until [ -S control ]; do sleep 0.1; done
python3 keys.py $!
END
diff <(sed -n 's/^# > //p' "$self") seen
